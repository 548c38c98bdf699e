/** Which services may share a floating address. */
import { inTerminal } from '#core/errors/advice.ts';
import { refused } from '../public/errors.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal, portsOf } from '../public/versions.ts';
import type { Records } from '../records/records.ts';

export interface Sharer {
  readonly name: string;
  readonly spec: ServiceSpec;
}

const hasSeveralNodes = (spec: ServiceSpec): boolean => isGlobal(spec) || spec.replicas > 1;

/** Returns the other services, running or stopped, that have the floating address of `spec`. */
export function sharersOf(records: Pick<Records, 'all'>, name: string, spec: ServiceSpec): readonly Sharer[] {
  const address = spec.publish?.address;
  if (address === undefined) return [];
  return records
    .all()
    .filter(({ key, value }) => key !== name && value.spec.publish?.address === address)
    .map(({ key, value }) => ({ name: key, spec: value.spec }));
}

/** Returns the address by which a service is placed together with others. Undefined unless it runs on one node. */
export const groupAddressOf = (spec: ServiceSpec): string | undefined =>
  spec.replicas === 0 || hasSeveralNodes(spec) ? undefined : spec.publish?.address;

/** Throws if the service could never run on one node with the others that have its address. */
export function requireShareable(own: Sharer, others: readonly Sharer[]): void {
  const { name, spec } = own;
  const address = spec.publish?.address ?? '';
  for (const other of others) {
    const cannot = `${name} cannot share ${address} with ${other.name}`;
    const spread = [own, other].find((each) => hasSeveralNodes(each.spec));
    if (spread !== undefined)
      throw refused(`${cannot}, because ${spread.name} runs on several nodes`, 'Give it an address of its own.');
    const port = portsOf(spec).find((each) => portsOf(other.spec).includes(each));
    if (port !== undefined)
      throw refused(
        `${cannot}, because both use port ${port}`,
        'Change that port in one of them, or choose another address.',
      );
  }
  const [first, ...rest] = [own, ...others].filter((each) => each.spec.on.length > 0);
  if (first === undefined || first.spec.on.some((node) => rest.every((each) => each.spec.on.includes(node)))) return;
  throw refused(
    `${name} cannot share ${address}, because ${[first, ...rest].map((each) => each.name).join(' and ')} are tied to different nodes`,
    inTerminal('Tie them to the same node with --on, or choose another address.'),
  );
}
