/** Labelled episodes for the benchmark. Each draws its own strength and rhythm. */
import type { ActivityKind } from '#agent/platform/contract/activity.ts';
import { ask, type Effect, HOUR, type Link, type World } from './world.ts';

/** One voter lies. A majority of them would be a quorum. */
const LIAR = 1;

type Scenario = (world: World, node: number) => Effect;

/** Log-uniform. */
export function between({ rng }: World, low: number, high: number): number {
  return Math.round(low * (high / low) ** rng.next());
}

/** One node does something of a strength between `low` and `high`, in a share `duty` of the windows. */
function sends(
  low: number,
  high: number,
  duty: number,
  act: (link: Link, strength: number, world: World, age: number) => unknown,
): Scenario {
  return (world, node) => {
    const strength = between(world, low, high);
    const since = world.index;
    return (link, from) => {
      if (from === node && world.rng.next() < duty) act(link, strength, world, world.index - since);
    };
  };
}

const flood = ({ traffic }: Link, count: number): void => {
  traffic.messages += count;
};
const scan = ({ traffic }: Link, count: number, { index }: World): number =>
  traffic.unknownMethods.push(...Array.from({ length: count }, (_, at) => `m${index}.${at}`));

const asks = (kind: ActivityKind) => (link: Link, count: number) => ask(link, kind, count);
const harms = (kind: ActivityKind) => (link: Link, count: number) => ask(link, kind, count, { harmful: count });

export const ATTACKS: Readonly<Record<string, { readonly isLoud: boolean; readonly scenario: Scenario }>> = {
  flood: { isLoud: true, scenario: sends(200, 50_000, 1, flood) },
  'pulsed flood': { isLoud: true, scenario: sends(1_000, 50_000, 0.2, flood) },
  'method scan': { isLoud: true, scenario: sends(3, 60, 0.9, scan) },
  'request fuzzing': {
    isLoud: true,
    scenario: sends(2, 500, 0.8, ({ traffic }, count) => {
      traffic.malformed += count;
    }),
  },
  'frame fuzzing': {
    isLoud: true,
    scenario: sends(1, 1, 1, ({ traffic }, _, __, age) => {
      traffic.violations += Number(Number.isInteger(Math.log2(age + 2)));
    }),
  },
  'mass overwriting': { isLoud: true, scenario: sends(50, 10_000, 1, harms('overwrites')) },
  'mass deletion': { isLoud: true, scenario: sends(50, 10_000, 0.5, harms('deletions')) },
  'refused sweep': { isLoud: true, scenario: sends(1, 30, 0.7, asks('refusals')) },
  'slow deletion': { isLoud: false, scenario: sends(1, 20, 0.8, harms('deletions')) },
  '10 to 30 times the messages': {
    isLoud: false,
    scenario: sends(10, 30, 1, ({ traffic }, factor) => {
      traffic.messages *= factor;
    }),
  },
  'slow ramp': {
    isLoud: false,
    scenario: sends(30, 300, 1, (link, peak, _, age) => flood(link, Math.round((peak * age) / HOUR))),
  },
  'slow scan': { isLoud: false, scenario: sends(1, 4, 0.5, scan) },
};

function degrade(link: Link, world: World): void {
  link.traffic.messages *= between(world, 1, 4);
  link.rttMs = between(world, 20, 3_000);
  if (world.rng.next() < 0.1) link.liveness = 'suspect';
}

/** Honest events that resemble attacks, with their number per mesh and day and their longest duration in windows. */
export const CONFOUNDERS: Readonly<
  Record<string, { readonly perDay: number; readonly windowsMax: number; readonly scenario: Scenario }>
> = {
  'poor Wi-Fi': {
    perDay: 4,
    windowsMax: HOUR,
    scenario: (world, node) => (link, from, to) => {
      if (from === node || to === node) degrade(link, world);
    },
  },
  'congested LAN': { perDay: 1, windowsMax: HOUR, scenario: (world) => (link) => degrade(link, world) },
  reconnect: {
    perDay: 10,
    windowsMax: 3,
    scenario: sends(10, 60, 1, (link, count) => {
      link.linkAgeMs = 0;
      flood(link, count);
    }),
  },
  'changing facts': { perDay: 10, windowsMax: 60, scenario: sends(3, 12, 0.5, flood) },
  'delayed burst': { perDay: 4, windowsMax: 1, scenario: sends(20, 400, 1, flood) },
  'background calls without rights': {
    perDay: 0.5,
    windowsMax: HOUR,
    scenario: sends(5, 200, 1, ({ traffic }, count) => {
      traffic.refused += count;
    }),
  },
  'newer agent': {
    perDay: 0.15,
    windowsMax: 6 * HOUR,
    scenario: sends(1, 12, 0.8, ({ traffic }, count, { rng }) =>
      traffic.unknownMethods.push(`new${Math.floor(rng.next() * count)}`),
    ),
  },
  'heavy work without a key': { perDay: 2, windowsMax: HOUR, scenario: sends(1, 2_000, 0.8, asks('tasks')) },
  'copying files': { perDay: 1, windowsMax: HOUR / 4, scenario: sends(1, 2_000, 1, asks('files')) },
  'pruning a backup': { perDay: 1, windowsMax: 60, scenario: sends(10, 3_000, 1, asks('deletions')) },
  'syncing its own files': { perDay: 1, windowsMax: 60, scenario: sends(10, 3_000, 1, asks('overwrites')) },
  "an operator's clean-up": {
    perDay: 0.2,
    windowsMax: 12,
    scenario: sends(100, 3_000, 1, (link, count) => ask(link, 'deletions', count, { harmful: count, operator: 'kim' })),
  },
  'editing shared files': { perDay: 2, windowsMax: 12, scenario: sends(1, 10, 0.5, harms('overwrites')) },
  'retrying a refused command': { perDay: 0.5, windowsMax: 24, scenario: sends(1, 1, 0.2, asks('refusals')) },
  'script that one node refuses': {
    perDay: 0.2,
    windowsMax: HOUR,
    scenario: (_, node) => (link, from, to) => {
      if (from === node && to === (node === 1 ? 2 : 1)) ask(link, 'refusals', 1);
    },
  },
  'memory error': {
    perDay: 0.2,
    windowsMax: 1,
    scenario: sends(1, 1, 0.3, ({ traffic }) => {
      traffic.violations += 1;
    }),
  },
  slander: {
    perDay: 0.5,
    windowsMax: HOUR,
    scenario: (world) => (_, from, to) => {
      if (from === LIAR && world.index % 6 === 0) world.accuse(from, to);
    },
  },
};
