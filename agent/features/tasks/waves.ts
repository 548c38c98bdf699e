/** In which order many nodes get the same command: a few first, then so many at one time, and nobody else once too many have failed. Pure. */
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

/** So many nodes, or so many of a hundred. */
export interface Share {
  readonly count: number;
  readonly isPercent: boolean;
}

/** How careful somebody is. */
export interface Care {
  /** So many get it first, and the others only where it did well on each of them. */
  readonly canary: Share | null;
  /** The most that get it at one time. */
  readonly batch: Share | null;
  /** Where it fails on more, nobody else gets it. */
  readonly failedMax: Share | null;
}

const SHARE = /^(\d{1,6})(%?)$/;

/** "3" or "25%". */
export function parseShare(text: string): Parsed<Share> {
  const [, digits = '', percent] = SHARE.exec(text) ?? [];
  const count = Number(digits);
  if (digits === '' || (percent === '%' && count > 100)) return problem(`'${text}' is neither a number of nodes nor a share such as 25%`);
  return parsed({ count, isPercent: percent === '%' });
}

/** Who gets it together, the first wave first; everybody at once where nobody is careful. */
export function wavesOf<Node>(nodes: readonly Node[], { canary, batch }: Care): readonly (readonly Node[])[] {
  const first = canary === null ? 0 : atLeastOne(canary, nodes.length);
  const size = batch === null ? nodes.length : atLeastOne(batch, nodes.length);
  const waves = first === 0 ? [] : [nodes.slice(0, first)];
  for (let at = first; at < nodes.length; at += size) waves.push(nodes.slice(at, at + size));
  return waves;
}

/** Whether the next wave may begin, `failed` being those on which it did not do well so far. */
export function mayGoOn(failed: number, waves: number, total: number, { canary, failedMax }: Care): boolean {
  if (canary !== null && waves === 1) return failed === 0;
  return failed <= (failedMax === null ? 0 : Math.floor(nodesOf(failedMax, total)));
}

function nodesOf({ count, isPercent }: Share, total: number): number {
  return isPercent ? (count * total) / 100 : count;
}

/** How many of so many nodes that is. */
export function atLeastOne(share: Share, total: number): number {
  return Math.max(1, Math.ceil(nodesOf(share, total)));
}
