/** Sets up the standing approval of unattended updates, and has a witness confirm each of them. */
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isPrivileged } from '../public/versions.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { catalogUpdateOf, followsCatalog } from './catalog-updates.ts';
import type { Delegation } from '../records/delegations.ts';
import { existingVolumes, withoutSnapshots } from './data-effects.ts';
import { hasVolumes } from '../data/volume-link.ts';
import type { Parts } from '../cluster/parts.ts';

type Method = Api['services.delegate-updates'];

export async function delegateUpdates(
  parts: Parts,
  { name, isOff, reason, dryRun }: ParsedInputOf<Method>,
): Promise<OutputOf<Method>> {
  const { platform, records, permissions } = parts;
  await records.definitions.get(name);
  const spec = isOff ? undefined : records.find(name).value.spec;
  const warnings: string[] = [];
  if (spec !== undefined) {
    warnings.push(...withoutSnapshots(spec, await existingVolumes(platform, name, [spec])).map(({ text }) => text));
    if (hasVolumes(spec))
      warnings.push(
        `If a new version fails, the earlier one starts again on its data from before the update. Newer data is set aside as a snapshot, and you get an alert.`,
      );
    warnings.push(
      `The mesh will install the new images without further approval. They get the data, grants and secrets of ${name}.`,
    );
  }
  const writes = permissions.delegations.assign(name, spec && (await delegationFor(parts, name, spec)));
  if (dryRun || writes.length === 0) return { request: null, warnings };
  const { request } = await platform.store.requestApproval(
    { writes },
    reason ?? `${isOff ? 'end' : 'allow'} unattended updates of ${name}`,
  );
  return { request, warnings };
}

async function delegationFor(parts: Parts, name: string, { containers = {} }: ServiceSpec): Promise<Delegation> {
  const { api, members } = parts.platform;
  const stored = await api.call('images.list', {});
  // A copy from Docker without a tag gets its updates from a registry, which a witness must ask.
  const local = stored.filter(({ isPushed, isFromDocker, tags }) => isPushed && !(isFromDocker && tags.length === 0));
  const pushed = Object.values(containers).filter(({ pin }) => local.some(({ digest }) => digest === pin?.digest));
  const witnesses = members.list().filter(({ voter, self }) => voter && !self);
  return {
    node: members.self().aid,
    witnesses: witnesses.map(({ aid }) => aid).sort(),
    pushed: [...new Set(pushed.map(({ image }) => image))],
    ...((await followsCatalog(parts, name)) && { followsCatalog: true }),
    isActive: true,
  };
}

/**
 * Has another voter, as a witness, confirm the images of an unattended update. Runs on the delegate node before it
 * commits `spec`, and throws if a witness is needed and none confirms.
 */
export async function confirmUpdate(parts: Parts, name: string, spec: ServiceSpec): Promise<void> {
  const { platform, permissions, nodes, records } = parts;
  const witnesses = permissions.delegations.activeOf(name)?.witnesses ?? [];
  if (witnesses.length === 0 || !isPrivileged(spec)) return;
  const present = records.find(name).value.spec.containers;
  const withCatalog = Object.entries(spec.containers ?? {}).some(([key, { image }]) => image !== present?.[key]?.image);
  const pins = Object.fromEntries(
    Object.entries(spec.containers ?? {}).flatMap(([key, { pin }]) => (pin === undefined ? [] : [[key, pin] as const])),
  );
  const refusals: string[] = [];
  for (const node of witnesses) {
    try {
      await platform.rpc.call(
        node,
        'services.witness-update',
        { name, pins, withCatalog },
        { timeoutMs: LIMITS.witnessMsMax },
      );
      return;
    } catch (error) {
      refusals.push(`${nodes.nameOf(node)}: ${messageOf(error)}`);
    }
  }
  throw refused(
    `no other voter confirms the new images of ${name} (${refusals.join('; ')})`,
    inTerminal(`Give another voter access to the registry, or run \`robonet auto-update app ${name}\` again.`),
  );
}

/**
 * Verifies an unattended update on a witness, by resolving each changed tag independently, and records the
 * confirmation.
 */
export async function witnessUpdate(
  parts: Parts,
  from: string,
  name: string,
  pins: Readonly<Record<string, ImagePin>>,
  withCatalog = false,
): Promise<null> {
  const { platform, records, permissions } = parts;
  await records.definitions.get(name);
  await parts.encryption.require(name);
  const current = records.find(name).value.spec;
  const offered = withCatalog ? (await catalogUpdateOf(parts, name))?.images : undefined;
  const containers = Object.entries(current.containers ?? {}).map(
    ([key, each]) => [key, { ...each, image: offered?.[key] ?? each.image }] as const,
  );
  const updated = containers.map(([key, each]) => [key, { ...each, pin: pins[key] }] as const);
  const writes = permissions.delegatedUpdate(from, name, current, {
    ...current,
    containers: Object.fromEntries(updated),
  });
  if (writes === undefined) throw refused(`no approval lets that node update ${name}`);
  const pushed = permissions.delegations.activeOf(name)?.pushed ?? [];
  const images = await platform.use('images');
  for (const [key, { image, pin }] of containers) {
    if (pins[key]?.digest === pin?.digest) continue;
    // `replace` ignores the mesh's record of the tag, which the delegate could have written.
    const { digest } = await platform.api.call('images.resolve', {
      image,
      refresh: true,
      replace: !pushed.includes(image),
    });
    if (digest !== pins[key]?.digest) throw refused(`${image} stands for another image`);
    if (images.pusherOf(image, digest) !== undefined) throw refused(`${image} was pushed without an admin's key`);
  }
  await platform.store.transact({ writes });
  return null;
}
