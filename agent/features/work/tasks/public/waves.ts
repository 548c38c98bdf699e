/** Splits nodes into waves: canaries first, then batches, stopping once too many have failed. Pure. */
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

/** A number or a percentage of nodes. */
export interface Share {
  readonly count: number;
  readonly isPercent: boolean;
}

/** How a command is rolled out over many nodes: `--canary`, `--batch` and `--max-failed`. */
export interface RolloutPolicy {
  /** The nodes that run first. The rest start only if all of them succeed. */
  readonly canary: Share | null;
  /** The most nodes that run at once. */
  readonly batch: Share | null;
  /** The rollout stops if more nodes than this fail. */
  readonly failedMax: Share | null;
}

const SHARE = /^(\d{1,6})(%?)$/;

/** Parses a number of nodes such as "3", or a percentage such as "25%". */
export function parseShare(text: string): Parsed<Share> {
  const [, digits = '', percent] = SHARE.exec(text) ?? [];
  const count = Number(digits);
  if (digits === '' || (percent === '%' && count > 100))
    return problem(`'${text}' is neither a number of nodes nor a share such as 25%`);
  return parsed({ count, isPercent: percent === '%' });
}

/** Splits the nodes into waves, in order: the canaries, then batches. Returns a single wave if no option is set. */
export function wavesOf<Node>(nodes: readonly Node[], { canary, batch }: RolloutPolicy): readonly (readonly Node[])[] {
  const first = canary === null ? 0 : atLeastOne(canary, nodes.length);
  const size = batch === null ? nodes.length : atLeastOne(batch, nodes.length);
  const waves = first === 0 ? [] : [nodes.slice(0, first)];
  for (let at = first; at < nodes.length; at += size) waves.push(nodes.slice(at, at + size));
  return waves;
}

/** Whether the next wave may start, given the failures so far. */
export function mayStartNextWave(
  failed: number,
  waves: number,
  total: number,
  { canary, failedMax }: RolloutPolicy,
): boolean {
  if (canary !== null && waves === 1) return failed === 0;
  return failed <= (failedMax === null ? 0 : Math.floor(nodesOf(failedMax, total)));
}

function nodesOf({ count, isPercent }: Share, total: number): number {
  return isPercent ? (count * total) / 100 : count;
}

/** Converts a share of `total` into a number of nodes, rounded up and at least 1. */
export function atLeastOne(share: Share, total: number): number {
  return Math.max(1, Math.ceil(nodesOf(share, total)));
}
