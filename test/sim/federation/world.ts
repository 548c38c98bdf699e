/**
 * Many meshes that federate: a ring with ways across it, and everything that goes wrong between sites. Lines are cut, gateways
 * are replaced, voters are away; meanwhile each mesh asks others, near and far, for jobs. Afterwards all is let heal, and every
 * request must have come to one end: done once, or refused because there is no way.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { createRng } from '#core/random/random.ts';
import { type Millis, MINUTE, SECOND } from '#core/time/time.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { SiteWorld, type TestSite } from '#test/kit/sites.ts';

/** What a world came to. */
export interface FederationResult {
  readonly violations: readonly string[];
  readonly lines: number;
  /** Virtual time until every mesh had its lines, and until news no longer changed anything. */
  readonly linkedMs: Millis;
  readonly settledMs: Millis;
  /** Meshes that one knows of, behind its neighbours and next to it; mean. */
  readonly known: number;
  /** Frames per mesh and minute while nothing happens. */
  readonly idleFrames: number;
  readonly asked: number;
  readonly done: number;
  readonly refused: number;
  readonly cuts: number;
  readonly gateways: number;
  /** From the end of the last fault until every line was up and every request had its end. */
  readonly healedMs: Millis;
}

const EXPORTS = ['drill', 'capability', 'transit'];

/** After the last fault everything has to be as it should be within so long: nobody waits more than a minute before dialling again. */
const HEAL_MS_MAX = 3 * MINUTE;

/** One world from its seed. */
export function runFederationWorld(crypto: CryptoPort, seed: string, count: number, steps: number): FederationResult {
  const rng = createRng(`federation/${seed}`);
  const pick = <Item>(items: readonly Item[]): Item | undefined => items[Math.floor(rng.next() * items.length)];
  const world = new SiteWorld(crypto, `federation/${seed}`);
  const meshes = Array.from({ length: count }, (_, at) => world.add(`mesh-${at}`, 1 + Math.floor(rng.next() * 3)));
  let lines = 0;
  const join = (a: TestSite | undefined, b: TestSite | undefined): void => {
    if (a === undefined || b === undefined || a === b || a.sites.known.has(aidText(b.aid))) return;
    world.federate(a, b, EXPORTS);
    lines += 1;
  };
  for (const [at, mesh] of meshes.entries()) {
    join(mesh, meshes[(at + 1) % count]);
    if (rng.next() < 0.5) join(mesh, pick(meshes));
  }
  const isLinked = (): boolean =>
    meshes.every(({ border, sites }) => border?.readings().filter(({ up }) => up).length === sites.known.size);
  const linkedMs = world.runUntil(isLinked, 10 * MINUTE);
  const digest = (): string => meshes.map(({ border }) => border?.readings().map(({ news }) => news.length)).join();
  let settledMs = linkedMs;
  for (let before = ''; before !== digest(); settledMs += 10 * SECOND) {
    before = digest();
    world.run(10 * SECOND);
  }
  const before = world.delivered;
  world.run(5 * MINUTE);
  const idleFrames = (world.delivered - before) / count / 5;
  const known = meshes.reduce(
    (sum, { border }) =>
      sum + new Set(border?.readings().flatMap(({ news }) => news.map(({ way }) => way.at(-1)?.join()))).size,
    0,
  );
  const ids: { readonly from: TestSite; readonly to: TestSite; readonly id: string }[] = [];
  let cuts = 0;
  let gateways = 0;
  for (let step = 0; step < steps; step += 1) {
    const from = pick(meshes);
    const to = pick(meshes);
    const victim = pick(meshes);
    const draw = rng.next();
    if (from !== undefined && to !== undefined && from !== to && from.border?.wayTo(to.aid) !== undefined)
      ids.push({ from, to, id: world.ask(from, to) });
    if (victim !== undefined && draw < 0.2) {
      world.cutOff(victim);
      cuts += 1;
    } else if (victim !== undefined && draw < 0.35) {
      world.newGateway(victim);
      gateways += 1;
    } else if (draw < 0.6) world.cut.clear();
    // Cards that take their time: letters come again before the first ones stand in the log.
    world.commitMs = rng.next() < 0.3 ? SECOND : 5;
    if (victim !== undefined) victim.answering = draw > 0.9 ? 0 : victim.seats.length;
    world.run(rng.next() * 20 * SECOND);
  }
  world.cut.clear();
  world.commitMs = 5;
  for (const mesh of meshes) mesh.answering = mesh.seats.length;
  const answers = (): readonly (string | undefined)[] =>
    ids.map(({ from, id }) => from.sites.asked.get(id)?.answer?.content.kind);
  const violations: string[] = [];
  const healAt = world.now;
  const isWhole = (): boolean => isLinked() && !answers().includes(undefined);
  while (!isWhole() && world.now < healAt + HEAL_MS_MAX) world.run(SECOND);
  const healedMs = world.now - healAt;
  for (const { to, id } of ids) {
    const times = to.worked.filter((worked) => worked === id).length;
    if (times > 1) violations.push(`${id} was done ${times} times`);
  }
  const kinds = answers();
  if (kinds.includes(undefined))
    violations.push(`${kinds.filter((kind) => kind === undefined).length} requests have no answer`);
  if (!isLinked()) violations.push('a line is down after everything has healed');
  for (const { name, events } of meshes)
    for (const { code, text } of events)
      if (code === 'SITE_BROKE' || code === 'SITE_DIFFERS') violations.push(`${name}: ${text}`);
  return {
    violations,
    lines,
    linkedMs,
    settledMs,
    known: known / count,
    idleFrames,
    asked: ids.length,
    done: kinds.filter((kind) => kind === 'done').length,
    refused: kinds.filter((kind) => kind === 'refused').length,
    cuts,
    gateways,
    healedMs,
  };
}
