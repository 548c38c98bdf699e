/** Scores Sentinel's decisions by episode on simulated meshes. A peer-day is one node watched by all the others for a day. */
import { SENTINEL_LIMITS as LIMITS } from '#agent/features/security/sentinel/limits.ts';
import { assert } from '#core/errors/assert.ts';
import { ATTACKS, between, CONFOUNDERS } from '#test/sim/sentinel/scenarios.ts';
import { type Effect, HOUR, World } from '#test/sim/sentinel/world.ts';

export interface Detection {
  peerDays: number;
  confounders: number;
  /** The number of notices about honest nodes, counted once for each node, kind and hour, as `status` shows them. */
  notices: number;
  readonly falseAlertsBy: Record<string, number>;
  readonly falseEpisodes: Record<'alert' | 'quarantine' | 'disconnect', number>;
  /** The simulated attacks. `seconds` is the time to the first quarantine, or null if the attack was missed. */
  readonly attacks: { readonly name: string; readonly isLoud: boolean; seconds: number | null }[];
}

const SIZES = [5, 3, 5, 10, 4];
const DAYS_PER_MESH = 4;
const HOURS_PER_ATTACK = 8;

export function scoreDetection(peerDays: number, seed: string): Detection {
  const result: Detection = {
    peerDays: 0,
    confounders: 0,
    notices: 0,
    falseAlertsBy: {},
    falseEpisodes: { alert: 0, quarantine: 0, disconnect: 0 },
    attacks: [],
  };
  for (let run = 0; result.peerDays < peerDays; run += 1) {
    const size = inTurn(SIZES, run);
    runMesh(new World(size, `${seed}-${run}`), result);
    result.peerDays += size * DAYS_PER_MESH;
  }
  return result;
}

function runMesh(world: World, result: Detection): void {
  const { rng, observers } = world;
  const anyPi = (): number => 1 + Math.floor(rng.next() * (observers.length - 1));
  const lastFalse = new Map<string, number>();
  let running: { readonly until: number; readonly effect: Effect }[] = [];
  let attack:
    | { readonly node: number; readonly since: number; readonly score: Detection['attacks'][number] }
    | undefined;
  const lastNotice = new Map<string, number>();
  world.onNotice = (target, { kind }) => {
    if (target !== attack?.node && world.index - (lastNotice.get(`${target} ${kind}`) ?? -HOUR) >= HOUR)
      result.notices += 1;
    lastNotice.set(`${target} ${kind}`, world.index);
  };
  world.onChange = (target, stage, measure) => {
    if (stage === 'normal') return;
    if (target === attack?.node) {
      if (stage !== 'alert') attack.score.seconds ??= ((world.index + 1 - attack.since) * LIMITS.windowMs) / 1_000;
      return;
    }
    // Errors about one node that are less than an hour apart are one episode.
    if (world.index - (lastFalse.get(`${target} ${stage}`) ?? -HOUR) >= HOUR) {
      result.falseEpisodes[stage] += 1;
      if (stage === 'alert') result.falseAlertsBy[measure] = (result.falseAlertsBy[measure] ?? 0) + 1;
    }
    lastFalse.set(`${target} ${stage}`, world.index);
  };
  for (let minute = 0; minute < DAYS_PER_MESH * 1_440; minute += 1) {
    // The laptop sleeps for eight hours a day.
    world.isOff[0] = minute % 1_440 >= 960;
    const phase = minute % (HOURS_PER_ATTACK * 60);
    if (phase === 240) {
      const [name, { isLoud, scenario }] = inTurn(Object.entries(ATTACKS), result.attacks.length);
      attack = { node: anyPi(), since: world.index, score: { name, isLoud, seconds: null } };
      result.attacks.push(attack.score);
      running.push({ until: world.index + HOUR, effect: scenario(world, attack.node) });
    } else if (phase === 300 && attack !== undefined) {
      for (const observer of observers) {
        const peer = observer.peer(String(attack.node));
        if (peer !== undefined) observer.release(peer, 0);
      }
      attack = undefined;
    }
    for (const { perDay, windowsMax, scenario } of Object.values(CONFOUNDERS)) {
      if (rng.next() >= perDay / 1_440) continue;
      result.confounders += 1;
      running.push({
        until: world.index + between(world, Math.ceil(windowsMax / 20), windowsMax),
        effect: scenario(world, anyPi()),
      });
    }
    for (let window = 0; window < LIMITS.minute; window += 1) {
      running = running.filter(({ until }) => until > world.index);
      world.run(
        1,
        running.map(({ effect }) => effect),
      );
    }
  }
}

function inTurn<Item>(items: readonly Item[], turn: number): Item {
  const item = items[turn % items.length];
  assert(item !== undefined, 'the list is not empty');
  return item;
}
