/** What a person must know about a change, besides its fields. */
import { describePrivileges, describeProgram, describeNodes } from '../public/containers.ts';
import type { Effect } from '../public/deployment.ts';
import type { AppSource } from '../public/source.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isPrivileged, withdraws, isGlobal } from '../public/versions.ts';
import { matches } from '../cluster/nodes.ts';
import { preferredNodes, withoutSecret } from '../cluster/rank-nodes.ts';
import { reservedBytesOf } from '../placement/memory.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { addressEffects } from './address-effects.ts';
import type { Draft } from './draft.ts';
import { replacedEdits } from './kept-settings.ts';
import { restartEffects } from './restart-effects.ts';
import { sharersOf } from '../cluster/shared-address.ts';
import { sharedAddressEffects } from './shared-address-effects.ts';
import { sharedNetworks } from './shared-networks.ts';
import { selects, canariesOf } from '../records/node-selectors.ts';

export interface PlannedChange {
  readonly spec: ServiceSpec;
  readonly isUnchanged: boolean;
  readonly needsApproval: boolean;
  /** The new source, or undefined if the request has none. */
  readonly source: AppSource | undefined;
  /** The public part of the source that `source` replaces. */
  readonly earlierSource: AppSource | undefined;
}

export async function effectsOf(draft: Draft, change: PlannedChange): Promise<readonly Effect[]> {
  return [
    ...(change.isUnchanged ? [] : await restartEffects(draft, change.spec)),
    ...(await lackOfNodes(draft, change)),
    ...singleNodes(draft, change),
    ...(change.isUnchanged || draft.succession !== undefined
      ? []
      : [...addressEffects(draft, change.spec), ...sharedAddressEffects(draft, change.spec), ...replacedEdits(draft)]),
    ...networks(draft, change),
    ...(sharersOf(draft.parts.records, draft.name, change.spec).length > 0 ? [] : floatingAddress(draft, change)),
    ...fallback(draft, change),
    ...outsideFiles(change),
    ...shellVariables(change),
    ...unmatchedSelectors(draft, change),
    ...excessMemory(draft, change),
    ...grants(draft, change),
  ];
}

/** Warns of a start that no node can follow. It is accepted, unlike a new version, because a node may be about to return. */
async function lackOfNodes(
  { name, current, parts, newSecret }: Draft,
  { spec }: PlannedChange,
): Promise<readonly Effect[]> {
  const isStart = current?.replicas === 0 && spec.replicas > 0;
  if (!isStart) return [];
  const { platform, nodes } = parts;
  const why = await nodes.whyNone(platform.members.list(), name, withoutSecret(spec, newSecret?.name), nodes.reports());
  if (why === null) return [];
  const text = `No node can run ${name} now, so it stays down until one can (${why}).`;
  return [{ kind: 'source', level: 'notice', subject: name, text }];
}

/** The nodes that lose their replica of a global app, or their pin, which ends with the approval of its version. */
function singleNodes({ name, parts }: Draft, { spec, isUnchanged }: PlannedChange): readonly Effect[] {
  if (isUnchanged || !isGlobal(spec) || spec.replicas === 0) return [];
  const { replicas, versions, pinned = {} } = parts.records.placementOf(name);
  const effect = (text: string): Effect => ({ kind: 'restart', level: 'notice', subject: name, text });
  return replicas.flatMap(({ node: id }) => {
    const node = parts.nodes.find(id);
    if (node?.capabilities == null) return [];
    if (!matches(node, spec)) return effect(`${name} stops on ${node.name}, which this version leaves out.`);
    const kept = versions[pinned[id] ?? ''];
    if (kept === undefined || !isPrivileged(kept) || !withdraws(spec, kept)) return [];
    return effect(`The pin of ${node.name} ends, because its version loses its approval. That node is then updated.`);
  });
}

function unmatchedSelectors({ parts }: Draft, { spec }: PlannedChange): readonly Effect[] {
  return [...Object.keys(spec.nodeEnv ?? {}), ...canariesOf(spec)]
    .filter((selector) => !parts.platform.members.list().some((node) => selects(selector, node)))
    .map((subject) => ({ kind: 'source', level: 'notice', subject, text: `No node matches ${subject} yet.` }));
}

/**
 * Returns a notice if the app reserves more memory than a chosen node has. Podman accepts such a reservation, and the
 * kernel later kills the app.
 */
function excessMemory({ name, parts, newSecret }: Draft, { spec }: PlannedChange): readonly Effect[] {
  const reservedBytes = reservedBytesOf(spec);
  if (reservedBytes === 0 || spec.replicas === 0) return [];
  const able = preferredNodes(parts, name, withoutSecret(spec, newSecret?.name));
  const small = (isGlobal(spec) ? able : able.slice(0, spec.replicas)).flatMap((id) => {
    const memoryBytes = parts.nodes.find(id)?.capabilities?.memoryBytes ?? Infinity;
    return memoryBytes < reservedBytes ? [`${parts.nodes.nameOf(id)} has only ${formatBytes(memoryBytes)}`] : [];
  });
  if (small.length === 0) return [];
  const text = `${name} reserves ${formatBytes(reservedBytes)} of memory, but ${small.join(', and ')}. It may be killed there. Choose another node, or lower the reservation.`;
  return [{ kind: 'source', level: 'notice', subject: name, text }];
}

function networks({ name, current, parts }: Draft, { spec }: PlannedChange): readonly Effect[] {
  const all = parts.records.all().map(({ key, value }) => ({ name: key, spec: value.spec }));
  return sharedNetworks({ name, spec }, current, all);
}

/** An app gets a floating address for its uptime, which waiting for its node would defeat. */
export function floatingAddress({ name, current }: Draft, { spec }: PlannedChange): readonly Effect[] {
  const isNew = spec.publish?.address !== undefined && current?.publish?.address === undefined;
  if (!isNew || spec.volumes === undefined || spec.failover !== undefined) return [];
  const text = `If its node fails, ${name} waits for it unless another node has everything that it has saved. If uptime matters more, as for a DNS filter, set \`failover: always\` under \`x-robonet\`, or choose Failover on its page.`;
  return [{ kind: 'source', level: 'notice', subject: name, text }];
}

function fallback({ name, current }: Draft, { spec }: PlannedChange): readonly Effect[] {
  if (current === undefined || !isPrivileged(current) || !withdraws(spec, current)) return [];
  if (spec.containers !== undefined && spec.replicas > 0) {
    const text = `This takes a grant, a secret or a node away. If the update fails, the earlier version returns with it; removing the app beforehand prevents that.`;
    return [{ kind: 'fallback', level: 'notice', subject: name, text }];
  }
  const text =
    'This takes a grant, a secret or a node away, so the present version cannot return without a new approval.';
  return [{ kind: 'no-fallback', level: 'notice', subject: name, text }];
}

/** Returns an effect for each file from outside the project. Only one that the mesh lacks needs a confirmation. */
function outsideFiles({ source, earlierSource, isUnchanged }: PlannedChange): readonly Effect[] {
  const isKnown = (path: string): boolean =>
    earlierSource === undefined ? isUnchanged : earlierSource.outside?.includes(path) === true;
  return (source?.outside ?? []).map((path) => ({
    kind: 'outside-file',
    level: isKnown(path) ? 'notice' : 'confirm',
    subject: path,
    text: `${path} is outside the project, and is copied into the mesh.`,
  }));
}

/**
 * Returns a notice for each variable that the app takes from the user's shell, because a downloaded project can name
 * any variable, such as a token. A source that did not come from a computer has none.
 */
function shellVariables({ source, isUnchanged }: PlannedChange): readonly Effect[] {
  if (source?.host === undefined || isUnchanged) return [];
  return Object.keys(source.variables ?? {})
    .filter((name) => !['HOME', 'PWD'].includes(name))
    .map((name) => ({
      kind: 'shell-variable',
      level: 'notice',
      subject: name,
      text: `The app gets the variable ${name} from the shell on ${source.host}.`,
    }));
}

/** Whether the app's present definition is approved for every privilege, node and replica of `spec`. */
function keepsGrants({ name, current, parts }: Draft, spec: ServiceSpec): boolean {
  if (current?.containers === undefined || !isPrivileged(spec)) return false;
  const isStop = spec.replicas === 0 && current.replicas > 0;
  if (isStop) return false;
  const isApproved = parts.permissions.refusal(name, current, undefined, spec.replicas) === null;
  return isApproved && !withdraws(current, spec);
}

function grants(draft: Draft, { spec, needsApproval }: PlannedChange): readonly Effect[] {
  const { name, parts } = draft;
  if (!needsApproval) return [];
  const where = isGlobal(spec) ? ` on ${describeNodes(parts.nodes.withNames(spec))}` : '';
  const what = spec.containers === undefined ? `Service ${name} (\`${describeProgram(spec)}\`)` : name;
  const neighbours = parts.permissions.protectedNeighbours(name, spec);
  const isPlain = !isPrivileged(spec) && !parts.permissions.isProtected(name) && neighbours.length > 0;
  const privileges = isPlain ? `access to the ports of ${neighbours.join(', ')}` : describePrivileges(spec, name);
  const text =
    spec.replicas === 0 && !isPlain
      ? `${name} is protected, and will be stopped.`
      : `${what} will run${where} with ${privileges}.`;
  return [{ kind: 'grant', level: keepsGrants(draft, spec) ? 'notice' : 'confirm', subject: name, text }];
}
