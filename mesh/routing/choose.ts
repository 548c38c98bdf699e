/**
 * Chooses nodes for work: the nodes that meet all needs, ranked by preferences, health, load, trust and spare capacity.
 * The same request on an unchanged mesh gives the same result, with its reasons.
 */
import { ROUTING_LIMITS } from './limits.ts';
import type { NodeFacts } from './node-facts.ts';
import type { Term } from './terms.ts';

export interface Request {
  readonly needs: readonly Term[];
  readonly preferences: readonly Term[];
  /** A seed that breaks ties, so that different requests spread over equal nodes. */
  readonly seed: string;
}

/** The components of a node's score, in points. */
export interface ScoreComponents {
  readonly preferences: number;
  readonly health: number;
  readonly load: number;
  readonly trust: number;
  readonly room: number;
  readonly nearness: number;
}

/** A node that meets all needs. */
export interface Candidate {
  readonly node: NodeFacts;
  readonly merits: ScoreComponents;
  readonly score: number;
}

/** A node that does not fit a request, with the reasons. */
export interface Miss {
  readonly node: NodeFacts;
  readonly misses: readonly string[];
}

export interface Choice {
  /** The nodes that meet all needs, best first. */
  readonly ranked: readonly Candidate[];
  /** The number of nodes that meet all needs. */
  readonly fitting: number;
  /** The factor that ranked the first node above the second; null if none fits. */
  readonly deciding: string | null;
  /** If no node fits, the unmet needs of each node, starting with the node that comes closest; otherwise empty. */
  readonly misses: readonly Miss[];
}

/** The value of `deciding` when the caller's preference chose the node. */
export const DECIDED_BY_PREFERENCE = 'matches the preference';

const WORDS: Readonly<Record<keyof ScoreComponents, string>> = {
  preferences: DECIDED_BY_PREFERENCE,
  health: 'healthy',
  load: 'less busy',
  trust: 'trusted more',
  room: 'more processors and memory',
  nearness: 'it is the local node',
};

export function choose(nodes: readonly NodeFacts[], request: Request): Choice {
  const fitting = nodes.filter((node) => fits(node, request.needs));
  if (fitting.length === 0)
    return { ranked: [], fitting: 0, deciding: null, misses: nearestMisses(nodes, request.needs) };
  const candidates = fitting.map((node) => candidateOf(node, request.preferences));
  const best = candidates.reduce((most, { score }) => Math.max(most, score), -Infinity);
  // Break ties only among the nodes that can reach the top.
  const top = candidates.length <= ROUTING_LIMITS.rankedMax ? candidates : contenders(candidates, best);
  const ranked = inOrder(top, request.seed);
  return {
    ranked: ranked.slice(0, ROUTING_LIMITS.rankedMax),
    fitting: fitting.length,
    deciding: decidingOf(ranked[0], ranked[1]),
    misses: [],
  };
}

/**
 * Chooses the best `count` nodes, or all that fit if there are fewer. `spread` is a label key over whose values the
 * nodes are spread evenly. Nodes without that label count as one value.
 */
export function chooseSet(
  nodes: readonly NodeFacts[],
  request: Request,
  { count, spread }: { readonly count: number; readonly spread: string | null },
): Choice {
  const candidates = nodes
    .filter((node) => fits(node, request.needs))
    .map((node) => candidateOf(node, request.preferences));
  if (candidates.length === 0) return choose(nodes, request);
  const best = inOrder(candidates, request.seed);
  const taken = new Map<string | undefined, number>();
  const turns = best.map((candidate) => {
    const label = spread === null ? undefined : candidate.node.skills.find((skill) => skill.startsWith(`${spread}=`));
    const turn = taken.get(label) ?? 0;
    taken.set(label, turn + 1);
    return { candidate, turn };
  });
  const ranked = turns
    .sort((a, b) => a.turn - b.turn)
    .slice(0, count)
    .map(({ candidate }) => candidate);
  const byPoints = new Set(best.slice(0, count));
  const deciding = ranked.every((candidate) => byPoints.has(candidate))
    ? decidingOf(best[ranked.length - 1], best[ranked.length])
    : `spread by ${spread ?? ''}`;
  return { ranked, fitting: best.length, deciding, misses: [] };
}

function inOrder(candidates: Candidate[], seed: string): readonly Candidate[] {
  const places = new Map(candidates.map((candidate) => [candidate, placeOf(seed, candidate.node.aid)]));
  return candidates.sort(
    (a, b) =>
      b.score - a.score ||
      trustPercent(b) - trustPercent(a) ||
      (places.get(a) ?? 0) - (places.get(b) ?? 0) ||
      (a.node.aid < b.node.aid ? -1 : 1),
  );
}

/**
 * Returns a node's trust rounded down to a whole percent, so that nodes of about the same age tie and share the work.
 */
function trustPercent({ node }: Candidate): number {
  return Math.floor(node.trust * 100);
}

function fits(node: NodeFacts, needs: readonly Term[]): boolean {
  return (
    node.online &&
    (node.trusted || needs.some(isAboutTrust)) &&
    !node.troubles.some(({ critical }) => critical) &&
    needs.every((need) => need.miss(node) === null)
  );
}

/** All reasons why a node cannot take the work. */
export function missesOf(node: NodeFacts, needs: readonly Term[]): readonly string[] {
  const misses = needs.flatMap((need) => need.miss(node) ?? []);
  if (!node.trusted && !needs.some(isAboutTrust))
    misses.push(
      `trust ${(Math.floor(node.trust * 100) / 100).toFixed(2)} is not enough for work yet${node.remedy == null ? '' : `: ${node.remedy}`}`,
    );
  for (const { kind, critical } of node.troubles) if (critical) misses.push(kind);
  return node.online ? misses : ['offline', ...misses];
}

function nearestMisses(nodes: readonly NodeFacts[], needs: readonly Term[]): readonly Miss[] {
  return nodes
    .map((node) => ({ node, misses: missesOf(node, needs) }))
    .sort((a, b) => a.misses.length - b.misses.length || (a.node.name < b.node.name ? -1 : 1))
    .slice(0, ROUTING_LIMITS.missesMax);
}

function isAboutTrust({ what }: Term): boolean {
  return what === 'trust';
}

function candidateOf(node: NodeFacts, preferences: readonly Term[]): Candidate {
  const merits: ScoreComponents = {
    preferences: 1_000 * preferences.filter((preference) => preference.miss(node) === null).length,
    health: -300 * node.troubles.length,
    // Count load in steps of 25%, so that a short-lived process does not change the choice.
    load: node.busyPercent === null ? 0 : -50 * Math.min(8, Math.floor(node.busyPercent / 25)),
    trust: 5 * Math.floor(node.trust * 10),
    room: 5 * (magnitude(node.cores) + magnitude(node.memoryBytes / 2 ** 30)),
    nearness: node.self ? 4 : 0,
  };
  return {
    node,
    merits,
    score: merits.preferences + merits.health + merits.load + merits.trust + merits.room + merits.nearness,
  };
}

/** Returns the bit length of a value (about its log2), so that small differences do not matter. */
function magnitude(value: number): number {
  return 32 - Math.clz32(Math.max(0, Math.floor(value)));
}

function contenders(candidates: readonly Candidate[], best: number): Candidate[] {
  let floor = best;
  let found = candidates.filter(({ score }) => score === best);
  while (found.length < ROUTING_LIMITS.rankedMax) {
    const below = candidates.reduce((most, { score }) => (score < floor ? Math.max(most, score) : most), -Infinity);
    floor = below;
    found = [...found, ...candidates.filter(({ score }) => score === below)];
  }
  return found;
}

/** Returns a tie-breaking hash (FNV-1a) of a node, which differs between requests. */
function placeOf(seed: string, aid: string): number {
  let hash = 0x81_1c_9d_c5;
  for (const text of [seed, aid])
    for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01_00_01_93);
  return hash >>> 0;
}

function decidingOf(first: Candidate | undefined, second: Candidate | undefined): string | null {
  if (first === undefined) return null;
  if (second === undefined) return 'no other node meets the requirements';
  const reasons = MERITS.map((merit) => ({ merit, ahead: first.merits[merit] - second.merits[merit] }));
  const most = reasons.reduce((a, b) => (b.ahead > a.ahead ? b : a));
  if (most.ahead <= 0 && trustPercent(first) > trustPercent(second)) return WORDS.trust;
  return most.ahead > 0
    ? WORDS[most.merit]
    : `tied with ${second.node.name}; the same request always picks the same node`;
}

const MERITS = [
  'preferences',
  'health',
  'load',
  'trust',
  'room',
  'nearness',
] as const satisfies readonly (keyof ScoreComponents)[];
