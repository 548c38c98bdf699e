/** Decides whether an app from a Compose file gets a name, and which port is behind it. */
import { isWebPort } from '#agent/features/deploy/ingress/public/publication.ts';
import { isLoopback } from '#agent/platform/workloads/container-spec.ts';
import { isFault } from '#core/errors/fault.ts';
import { httpPortsOf, publicationFor, routeTo, usesHostNetwork } from '../cluster/endpoints.ts';
import { isOneAddress } from '../public/addresses.ts';
import type { Naming } from '../public/compose/translation/publish.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isOfPublish } from '../records/overrides.ts';
import type { Draft } from './draft.ts';

/** Returns the web port of an app whose only web ports are on 127.0.0.1. */
function loopbackPortOf(spec: ServiceSpec): number | undefined {
  if (httpPortsOf(spec).length > 0 || usesHostNetwork(spec)) return undefined;
  return httpPortsOf(spec, (address) => address === '127.0.0.1').find((port) => !isWebPort({ port, protocol: 'tcp' }));
}

/**
 * Puts a port on 127.0.0.1 behind the app's name if its file asks for a name. An app that has a name already and has
 * kept that port private continues to, until the file names the port.
 */
export function withLoopbackPort<Spec extends ServiceSpec>(draft: Draft, naming: Naming, spec: Spec): Spec {
  const { name, current, effects } = draft;
  const http = loopbackPortOf(spec);
  if (http === undefined || naming === 'off') return spec;
  const isOpen = current !== undefined && routeTo(current, undefined).isLoopbackOnly === true;
  if (naming === 'asked' && (current?.publish === undefined || isOpen))
    return { ...spec, publish: { ...spec.publish, http } };
  if (current === undefined || naming === 'asked') {
    const text = `Port ${String(http)} is published only on 127.0.0.1, so it gets no link. To open it to the LAN, set \`publish: {http: ${String(http)}}\` under x-robonet.`;
    effects.push({ kind: 'private-port', level: 'notice', subject: name, text });
  }
  return spec;
}

/** Keeps a port on one address, as on a VPN, from the proxy of every node, unless the file asks for a name. */
export function withoutBoundPage<Spec extends ServiceSpec>(naming: Naming, spec: Spec): Spec {
  const { publish } = spec;
  if (publish === undefined || naming === 'asked' || httpPortsOf(spec, isOneAddress).length === 0) return spec;
  const [http = false] = httpPortsOf(spec, (address) => !isOneAddress(address) && !isLoopback(address));
  return { ...spec, publish: { ...publish, http } };
}

async function refusalOf({ parts, name, by, moveIn }: Draft, spec: ServiceSpec): Promise<string | undefined> {
  try {
    parts.platform.policy.check(by, parts.publisher.touchesOf(name, spec, moveIn !== undefined));
    await parts.publisher.check(name, spec, moveIn !== undefined);
    return undefined;
  } catch (error) {
    if (!isFault(error)) throw error;
    return error.message;
  }
}

/**
 * Returns the definition with as much of its name as is available, if its file does not ask for one. Such an app runs
 * under Docker, so a name that is taken must not stop it. `fromFile` lacks the settings from commands.
 */
export async function withAvailableName(
  draft: Draft,
  naming: Naming,
  spec: ServiceSpec,
  fromFile: ServiceSpec['publish'],
): Promise<ServiceSpec> {
  const { name, current, effects, overrides, moveIn } = draft;
  const notice = (text: string): void => void effects.push({ kind: 'port', level: 'notice', subject: name, text });
  const isInherited = current === undefined && overrides?.settings.some(({ key }) => isOfPublish(key)) === true;
  const refusal = spec.publish && (naming === 'automatic' || isInherited) ? await refusalOf(draft, spec) : undefined;
  if (refusal === undefined) return spec;
  if (isInherited) {
    const text = `${name} does not get back the name and address that it had before its removal: ${refusal}.`;
    effects.push({ kind: 'address', level: 'confirm', subject: name, text });
    draft.overrides = { ...overrides, settings: overrides.settings.filter(({ key }) => !isOfPublish(key)) };
    return withAvailableName(draft, naming, { ...spec, publish: fromFile }, fromFile);
  }
  // The ports 80 and 443 of such an app are reached only through its name.
  if (publicationFor(name, spec).ports.some(isWebPort)) return spec;
  const withoutPage = { ...spec, publish: { ...spec.publish, http: false } } as const;
  if (!usesHostNetwork(spec) && (await refusalOf(draft, withoutPage)) === undefined) {
    if (current?.publish?.http !== false) notice(`${name} is reached only at its own ports: ${refusal}.`);
    return withoutPage;
  }
  const isOptional =
    current === undefined ? moveIn !== undefined || usesHostNetwork(spec) : current.publish === undefined;
  if (!isOptional) return spec;
  notice(`${name} gets no name of its own: ${refusal}.`);
  return { ...spec, publish: undefined };
}
