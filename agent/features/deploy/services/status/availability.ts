/** Which failures of a single node each service survives now, for `status`. */
import { type Check, serviceState } from '#agent/features/cluster/status/public/verdict.ts';
import type { Availability } from '#agent/platform/inventory/item.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { type Shortfall, shortfalls } from '../placement/capacity.ts';
import { isSelected, type Reports } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { Forecast } from './forecast.ts';

/** The most nodes that are queried about whether they would take over a service. */
const ASKED_MAX = 4;
const LACKS: Readonly<Record<Shortfall['lacks'], string>> = {
  node: 'no other node can run it together with the other apps',
  memory: 'the other nodes lack the memory for all apps together',
  disk: 'the other nodes lack the disk space to start it',
  images: 'a node that could take it over has not loaded its images',
};

interface Wanted {
  readonly service: string;
  readonly spec: ServiceSpec;
}

const unhealthy = (service: string): Availability => ({
  service,
  survives: [],
  text: 'lacks a healthy replica on a reachable node',
});

export async function availabilityOf(parts: Parts): Promise<readonly Availability[]> {
  const reports = parts.nodes.reports();
  const wanted = parts.records.all().filter(({ value }) => value.spec.replicas > 0);
  const status = await parts.platform.use('status');
  const obligations = await status.obligations();
  const { checks } = status.current();
  const lacking = await shortfallsOf(parts, reports);
  const whyMeshFails = (service: string, host: string): string | null => {
    if (!hasQuorumWithout(parts, host, checks)) return 'too few of the other voters are known to reach each other';
    const shortfall = lacking.get(service);
    return shortfall?.node === host ? LACKS[shortfall.lacks] : null;
  };
  return Promise.all(
    wanted.map(async ({ key: service, value: { spec } }) =>
      spec.replicas === 1 && spec.mode !== 'global' && serviceState(obligations, service) === 'failed'
        ? unhealthy(service)
        : describe(parts, { service, spec }, reports, whyMeshFails),
    ),
  );
}

async function shortfallsOf({ layouts, nodes }: Parts, reports: Reports): Promise<ReadonlyMap<string, Shortfall>> {
  const cluster = layouts.cluster();
  const candidates = [...new Set(cluster.apps.flatMap((app) => app.candidates))];
  const asked = candidates.filter((node) => nodes.find(node)?.capabilities?.skills.includes(CONTAINERS_SKILL) === true);
  const responses = new Map(await Promise.all(asked.map(async (node) => [node, await reports(node)] as const)));
  return shortfalls(cluster, (node, app) => responses.get(node)?.lacksImagesOf?.includes(app) === true);
}

/**
 * Whether a quorum of voters can reach each other without `host`. Being online is not enough: two voters both count as
 * online while only `host` connects them.
 */
function hasQuorumWithout({ platform }: Parts, host: string, checks: ReadonlyMap<string, Check>): boolean {
  const voters = platform.members.online().filter(({ voter, aid }) => voter && aid !== host);
  const reaches = (from: NodeView, to: NodeView): boolean => {
    const check = checks.get(from.aid);
    return check !== undefined && 'report' in check && check.report.unreached?.includes(to.aid) !== true;
  };
  const quorum = platform.node.ownStatus().mesh?.quorum ?? 1;
  return voters.some((one) => voters.filter((other) => reaches(one, other) && reaches(other, one)).length >= quorum);
}

async function describe(
  parts: Parts,
  { service, spec }: Wanted,
  reports: Reports,
  whyMeshFails: (service: string, host: string) => string | null,
): Promise<Availability> {
  const { platform, records, nodes } = parts;
  const isHealthyOn = async ({ node }: { readonly node: string }): Promise<readonly string[]> => {
    const replicas = (await reports(node))?.replicas ?? [];
    return replicas.some(({ name, state }) => name === service && state === 'healthy') ? [node] : [];
  };
  const [host, second] = (await Promise.all(records.placementOf(service).replicas.map(isHealthyOn))).flat();
  if (host === undefined) return unhealthy(service);
  // No node can replace another, because each has its own data.
  if (spec.mode === 'global') return { service, survives: [], text: 'runs on each of its nodes without the others' };
  const why =
    second === undefined
      ? ((await whyStopsWith(parts, host, { service, spec }, reports)) ?? whyMeshFails(service, host))
      : null;
  const survives = platform.members.online().flatMap(({ aid, name }) => (why === null || aid !== host ? [name] : []));
  if (why === null) return { service, survives, text: 'survives the failure of any one node' };
  const others =
    survives.length === 0
      ? ''
      : `survives the failure of ${survives.length > 1 ? 'another node' : survives.join()}, but `;
  return { service, survives, text: `${others}stops if ${nodes.nameOf(host)} fails: ${why}`, reason: why };
}

/** Adds to the rules of a plan what the other nodes report now. */
async function whyStopsWith(
  parts: Parts,
  host: string,
  { service, spec }: Wanted,
  reports: Reports,
): Promise<string | null> {
  const { platform, records, nodes } = parts;
  const app = { name: service, spec };
  const forecast = new Forecast(parts);
  const obstacle = forecast.whyNoMove(app, platform.members.find(host), new Set());
  if (obstacle !== undefined) return obstacle.text;
  const { address, order = [] } = parts.layouts.groupOf(service) ?? {};
  const successor = nodes.find(order.find((node) => node !== host) ?? '');
  if (successor !== undefined && nodes.obstacles(successor, service, spec).length > 0)
    return `its address ${address ?? ''} would move to ${successor.name}, which cannot run it`;
  const fitting = platform.members
    .online()
    .filter((node) => node.aid !== host && isSelected(node, spec) && nodes.obstacles(node, service, spec).length === 0);
  const refusal = await nodes.whyNone(fitting.slice(0, ASKED_MAX), service, spec, reports);
  if (refusal !== null) return refusal;
  if (records.foldersOn(host).some(({ name }) => name === service)) return 'it keeps data outside a volume';
  if (hasVolumes(spec)) return (await platform.use('volumes')).whyNoFailover(service);
  return forecast.whyNotAutomatic(app, host) ?? null;
}
