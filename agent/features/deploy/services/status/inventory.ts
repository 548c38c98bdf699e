/** The apps and folders on a node, and the difference that a change makes to where apps run and what fails over. */
import { isDeepStrictEqual } from 'node:util';
import { listOf } from '#agent/platform/contract/answers.ts';
import { isPermanent, type Consequence } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { dependantItems, holdingItem, type Item } from '#agent/platform/inventory/item.ts';
import { isOnlineIn, type Outlook } from '#agent/platform/inventory/outlook.ts';
import { TASKS_OFF } from '#agent/platform/workloads/eligibility.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import { followedDevicesOf, lackedDevices } from '../placement/devices.ts';
import { VOLUME_LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { waitsForReboot } from '../placement/home.ts';
import { describeClosedAddress } from '../public/addresses.ts';
import type { DataFolder } from '../public/schemas.ts';
import { variablesOn } from '../records/node-selectors.ts';
import { foldersLeftOn, hostFoldersOn } from '../replicas/left-data.ts';
import { availabilityOf } from './availability.ts';
import { failoverItems } from './failover-difference.ts';
import { type App, type Departure, Forecast, type Forecasts, type Placement } from './forecast.ts';
import type { Handover } from './handover.ts';
import { passwordsToChange } from './readable-passwords.ts';
import { definitionsReadableBy } from '../cluster/app-keys.ts';
import { wasCalled } from '#agent/platform/peers/selection.ts';

interface Local {
  foldersOn(node: string): Promise<readonly DataFolder[]>;
  readonly handover: Handover;
}

export async function serviceInventory(parts: Parts, outlook: Outlook, local: Local): Promise<readonly Item[]> {
  const { edits, holder, outages } = outlook;
  if (edits.size === 0 && holder === undefined)
    return (await availabilityOf(parts)).map((availability) => ({
      kind: 'app',
      name: availability.service,
      availability,
    }));
  const onNodes = outages
    .filter(({ change }) => change !== 'readdress')
    .map(async ({ node, change }) => [
      ...(isPermanent(change) ? hostFoldersOn(parts, node) : []),
      ...foldersLeftOn(parts, node, await local.foldersOn(node.aid)),
      ...(await local.handover.holdings(node.aid)).map(holdingItem),
    ]);
  return [
    ...(edits.size === 0 ? [] : await differenceOf(parts, outlook)),
    ...(await Promise.all(onNodes)).flat(),
    ...(await rightsOf(parts, outlook)),
  ];
}

async function rightsOf({ platform, permissions }: Parts, outlook: Outlook): Promise<readonly Item[]> {
  const { holder } = outlook;
  if (holder === undefined) return [];
  const readable = await definitionsReadableBy(platform, platform.members.get(holder.node ?? ''));
  const passwords = readable.flatMap(({ key, value }) => passwordsToChange(key, value.spec));
  return [...permissions.dependants(holder), ...dependantItems(outlook, () => passwords)];
}

/** An app's placement without the change, and with it. */
interface Comparison {
  readonly app: App;
  readonly before: Placement;
  readonly after: Placement;
}

async function differenceOf(parts: Parts, outlook: Outlook): Promise<readonly Item[]> {
  const { recovery, isLasting } = outlook;
  const refusing = await refusingAmong(parts, outlook);
  const now = { before: new Forecast(parts, undefined, refusing), after: new Forecast(parts, outlook, refusing) };
  const recovered = recovery && {
    before: new Forecast(parts, recovery.before, refusing),
    after: new Forecast(parts, recovery.after, refusing),
  };
  const apps = parts.records.all().map(({ key: name, value: { spec } }) => ({ name, spec }));
  const running = apps.filter(({ spec }) => spec.replicas > 0);
  const stopped = apps.filter(({ spec }) => spec.replicas === 0);
  const comparisons = running.map((app) => ({
    app,
    before: now.before.placementOf(app),
    after: now.after.placementOf(app),
  }));
  return [
    ...comparisons.flatMap((each) => appItems(parts, outlook, each)),
    ...(isLasting ? stopped.flatMap((app) => stoppedItems(app, recovered ?? now)) : []),
    ...failoverItems(outlook, running, now, recovered),
    ...takenNames(parts, outlook),
  ];
}

/** Returns the nodes whose setting `tasks` changes and that refuse work now. No node announces that setting. */
async function refusingAmong({ nodes }: Parts, { edits }: Outlook): Promise<ReadonlySet<string>> {
  const reports = nodes.reports();
  const answers = [...edits]
    .filter(([, { settings }]) => settings?.['tasks'] !== undefined)
    .map(async ([node]) => ((await reports(node))?.refusal === TASKS_OFF ? [node] : []));
  return new Set((await Promise.all(answers)).flat());
}

/** Warns if a stopped app loses the last node that could run it. */
function stoppedItems(app: App, { before, after }: Forecasts): readonly Item[] {
  const why = before.whyNoStart(app) === undefined ? after.whyNoStart(app) : undefined;
  if (why === undefined) return [];
  const text = `${app.name} is stopped, and no node can start it afterwards (${why})`;
  return [{ kind: 'placement', name: app.name, impact: 'degrades', text }];
}

/** Names the apps whose files may use a former name of their node, which the change gives to another node. */
function takenNames({ platform, records }: Parts, { edits }: Outlook): readonly Item[] {
  return [...edits].flatMap(([taker, { settings }]) => {
    const name = settings?.['name'];
    const former = typeof name === 'string' ? platform.members.list().find((each) => wasCalled(each, name)) : undefined;
    if (typeof name !== 'string' || former === undefined || former.aid === taker) return [];
    const apps = records.all().flatMap(({ key, value }) => (value.spec.on.includes(former.aid) ? [key] : []));
    const advice = apps.length === 0 ? '' : `. Write ${former.name} in the files of ${listOf(apps, Infinity)}`;
    return [
      { kind: 'name', name, impact: 'degrades', text: `the name ${name} no longer means ${former.name}${advice}` },
    ];
  });
}

function appItems(parts: Parts, outlook: Outlook, { app, before, after }: Comparison): readonly Item[] {
  const { name, spec } = app;
  const isCaused = ({ from }: Departure): boolean =>
    outlook.edits.get(from.aid)?.change !== undefined || before.hosts.includes(from.aid);
  const departures = after.departures.filter(isCaused);
  const items = departures.flatMap((departure) => itemsOfDeparture(parts, outlook, app, departure, after));
  for (const { node, reasons } of after.stranded) {
    if (before.stranded.some((each) => each.node.aid === node.aid)) continue;
    const text = `${name} stays on ${node.name}, but cannot be changed or restarted until a node suits it (${node.name}: ${reasons.join(', ')})`;
    items.push({ kind: 'placement', name, impact: 'degrades', text });
  }
  const nameOf = (node: string): string => outlook.members.get(node)?.name ?? node;
  const isNew = (node: string): boolean =>
    !before.hosts.includes(node) && !after.departures.some(({ to }) => to?.aid === node);
  const added = after.hosts.length > before.hosts.length - departures.length ? after.hosts.filter(isNew) : [];
  if (added.length > 0)
    items.push({ kind: 'replica', name, impact: 'starts', text: `${name} starts on ${listOf(added.map(nameOf))}` });
  const getsOtherVariables = (node: string): boolean => {
    const now = parts.nodes.find(node);
    const later = outlook.members.get(node);
    return (
      now !== undefined && later !== undefined && !isDeepStrictEqual(variablesOn(now, spec), variablesOn(later, spec))
    );
  };
  const restarting = after.hosts.filter((node) => before.hosts.includes(node) && getsOtherVariables(node));
  if (restarting.length > 0) {
    const text = `${name} restarts on ${listOf(restarting.map(nameOf))}, to get the node's new name or labels`;
    items.push({ kind: 'restart', name, impact: 'starts', text });
  }
  return departures.length > 0 ? items : [...items, ...deviceItems(outlook, app)];
}

/** Says where a replica goes, and what cannot reach it afterwards. */
function itemsOfDeparture(
  { records }: Parts,
  outlook: Outlook,
  app: App,
  departure: Departure,
  after: Placement,
): readonly Item[] {
  const { name, spec } = app;
  const { from, to } = departure;
  if (to === undefined) return [departureItem(outlook, app, departure, after)];
  const { change, isReboot = false } = outlook.edits.get(from.aid) ?? {};
  const { home } = records.placementOf(name);
  if (isReboot && waitsForReboot(spec, home, from.aid)) {
    const wait = formatDuration(VOLUME_LIMITS.rebootWaitMs);
    const why = `it waits for the reboot, and moves to ${to.name} only after ${wait}`;
    return [{ kind: 'app', name, ...stopOf(outlook, name, from, why) }];
  }
  const moving = departureItem(outlook, app, departure, after);
  const closed = describeClosedAddress(name, spec, from, records.deploymentsOf(name).folderNode === from.aid);
  if (closed === undefined) return [moving];
  const returns = home?.node === from.aid && (change === 'stop' || change === 'drain');
  const text = returns ? `until ${name} returns to ${from.name}, ${closed}` : closed;
  return [moving, { kind: 'address', name, impact: 'moves', text }];
}

function departureItem(outlook: Outlook, app: App, departure: Departure, after: Placement): Item {
  const { name, spec } = app;
  const { from, to, obstacle } = departure;
  const item = { kind: 'app', name, holding: holdingOf(app, departure, after) };
  if (to !== undefined)
    return { ...item, impact: 'moves', text: `${name} moves from ${from.name} to ${to.name}, and restarts there` };
  if (obstacle === undefined || spec.mode === 'global') {
    const nodes = listOf(after.departures.map((each) => each.from.name));
    return {
      ...item,
      kind: 'replica',
      name: `${name} on ${nodes}`,
      impact: 'stops',
      text: `${name} stops on ${nodes}`,
    };
  }
  if (after.hosts.some((node) => isOnlineIn(outlook, node)))
    return { ...item, impact: 'degrades', text: `${name} goes on with one replica fewer: ${obstacle.text}` };
  return { ...item, ...stopOf(outlook, name, from, obstacle.text) };
}

function stopOf(
  { edits }: Outlook,
  name: string,
  node: NodeView,
  why: string,
): Pick<Consequence, 'facts' | 'impact' | 'text'> {
  const { change } = edits.get(node.aid) ?? {};
  let when = `on ${node.name} any more`;
  if (change !== undefined) when = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  return { impact: 'stops', text: `${name} does not run ${when}: ${why}`, facts: [fact('serving', name)] };
}

/** Returns what a drain reports of a replica that cannot move. One that can is reported for as long as it runs. */
function holdingOf(
  { name }: App,
  { from, to, obstacle }: Departure,
  { hosts, departures }: Placement,
): Holding | undefined {
  if (to !== undefined) return undefined;
  const service = { kind: 'service', name };
  if (obstacle?.isTied !== false)
    return {
      ...service,
      text: `service ${name} is pinned to ${from.name}, and is down while the node is off`,
      blocks: false,
    };
  const replicas = hosts.length + departures.length - 1;
  const next = `Make another node suitable, or run \`robonet service update ${name} --replicas ${String(replicas)}\`.`;
  return {
    ...service,
    text: `service ${name} cannot move: no other node can take it`,
    blocks: true,
    isStuck: true,
    next,
  };
}

/** After a failover, an app may wait on another node for the device that is plugged into the node that goes out. */
function deviceItems(outlook: Outlook, { name, spec }: App): readonly Item[] {
  const [device] = followedDevicesOf(spec);
  const hasDevices = (node: NodeView): boolean => lackedDevices(node, spec).length === 0;
  if (device === undefined || spec.mode === 'global' || outlook.members.online().some(hasDevices)) return [];
  return outlook.outages
    .filter(({ node }) => hasDevices(node))
    .map(({ node }) => ({
      kind: 'app',
      name,
      ...stopOf(outlook, name, node, `no other node has its device ${device}`),
    }));
}
