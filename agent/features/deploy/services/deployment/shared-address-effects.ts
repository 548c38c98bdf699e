/** What a plan says about an app that shares its floating address: which apps move, and which cannot fail over. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { type Sharer, sharersOf } from '../cluster/shared-address.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { followedDevicesOf } from '../placement/devices.ts';
import type { App } from '../placement/place.ts';
import type { Effect } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Draft } from './draft.ts';

export function sharedAddressEffects(draft: Draft, spec: ServiceSpec): readonly Effect[] {
  const { name, current, parts, folderNode } = draft;
  const address = spec.publish?.address;
  const others = sharersOf(parts.records, name, spec).filter((each) => each.spec.replicas > 0);
  if (address === undefined || spec.replicas === 0 || others.length === 0) return [];
  const sharers = [{ name, spec }, ...others];
  const apps = parts.layouts.supposing(name, spec, folderNode).apps.filter((app) => app.address === address);
  const hasNewTerms = current?.failover !== spec.failover || current?.on.join() !== spec.on.join();
  const isNew = current?.publish?.address !== address || hasVolumes(current) !== hasVolumes(spec);
  const hasOtherNodes = parts.platform.members.list().length > 1;
  const texts = [
    ...(isNew
      ? [`${name} shares ${address} with ${listOf(others.map((each) => each.name))}, so they run on one node.`]
      : []),
    ...apps.flatMap((app) => describeMove(draft, app, address)),
    ...((isNew || hasNewTerms) && hasOtherNodes
      ? sharers.flatMap((each) => describeWait(draft, each, sharers, apps))
      : []),
  ];
  return texts.map((text) => ({ kind: 'address', level: 'notice', subject: name, text }));
}

function describeMove({ parts: { nodes } }: Draft, { name, group, folderNode }: App, address: string): string[] {
  if (group === undefined)
    return [`${name} cannot run on the node of the other apps now, so clients do not reach it at ${address}.`];
  const from = nodes.replicasOf(name)[0]?.node ?? group.node;
  const to = nodes.nameOf(group.node);
  return [
    ...(from === group.node ? [] : [`${name} moves from ${nodes.nameOf(from)} to ${to}, and restarts there.`]),
    ...(folderNode === undefined || folderNode === group.node
      ? []
      : [`The folders of ${name} on ${nodes.nameOf(folderNode)} cannot be opened while it runs on ${to}.`]),
  ];
}

/** Says if an app may stay behind in a failover, and what the others do then. */
function describeWait(draft: Draft, sharer: Sharer, all: readonly Sharer[], apps: readonly App[]): string[] {
  const { name, spec } = sharer;
  const others = listOf(all.filter((each) => each !== sharer).map((each) => each.name));
  const app = apps.find((each) => each.name === name);
  const why = whyItStays(draft, spec, app);
  if (why !== undefined)
    return [
      `If their node fails, ${name} waits for it, because ${why}. That does not keep ${others} from failing over with the address.`,
    ];
  if (!hasVolumes(spec) || spec.failover === 'always') return [];
  return [
    `If their node fails, ${name} waits for it unless another node has everything that it has saved. That does not keep ${others} from failing over with the address. If uptime matters more, set \`failover: always\` for ${name}.`,
  ];
}

function whyItStays({ parts: { nodes } }: Draft, spec: ServiceSpec, app: App | undefined): string | undefined {
  const [device] = followedDevicesOf(spec);
  const isLocal =
    app?.volumes?.canMove === false || Object.values(spec.volumes ?? {}).some(({ copies }) => copies === 1);
  if (spec.on.length === 1) return `it is tied to ${nodes.nameOf(spec.on[0] ?? '')}`;
  if (spec.failover === 'manual') return 'its failover is manual';
  if (device !== undefined) return `it needs the device ${device}`;
  if (isLocal) return 'a volume of it has no copy';
  const successor = app?.group?.order[1];
  if (successor === undefined || app?.candidates.includes(successor) !== false) return undefined;
  return `${nodes.nameOf(successor)}, which would take over, cannot run it`;
}
