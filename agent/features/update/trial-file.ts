/** The note that a release is on trial: a few lines, because a shell has to read and extend it (provisioner/plan/gate.ts). Pure. */
import type { Release } from './release.ts';

/** What the agent was before the update, and has to become again. */
export type Expected = 'nothing' | 'membership' | 'peers';

export interface Trial {
  readonly from: Release;
  readonly to: Release;
  readonly expected: Expected;
}

/** A trial that was read, with what has become of it so far. */
export interface TrialNote extends Trial {
  readonly starts: number;
  /** Why the new agent gave itself up. */
  readonly bad: string | null;
}

export function trialText({ from, to, expected }: Trial): string {
  return `from ${from.version} ${from.build}\nto ${to.version} ${to.build}\nexpects ${expected}\n`;
}

/** What stands in the note; undefined where it is none of ours. */
export function readTrial(text: string): TrialNote | undefined {
  const release = (word: string): Release | undefined => {
    const [, version, build] = new RegExp(`^${word} (\\S+) (\\S+)$`, 'm').exec(text) ?? [];
    return version === undefined || build === undefined ? undefined : { version, build };
  };
  const [from, to] = [release('from'), release('to')];
  const expected = (['nothing', 'membership', 'peers'] as const).find((each) => text.includes(`\nexpects ${each}\n`));
  if (from === undefined || to === undefined || expected === undefined) return undefined;
  return { from, to, expected, starts: text.match(/^start$/gm)?.length ?? 0, bad: /^bad: (.+)$/m.exec(text)?.[1] ?? null };
}

/** How far the new agent has come. */
export interface Progress {
  readonly runsMs: number;
  readonly isMember: boolean;
  readonly peersUp: number;
}

/** Whether it has proved itself; a text where its time is over. */
export function judgeTrial(
  expected: Expected,
  { runsMs, isMember, peersUp }: Progress,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
): 'good' | 'open' | { readonly bad: string } {
  const missing =
    expected !== 'nothing' && !isMember
      ? 'it is no longer a member of its mesh'
      : expected === 'peers' && peersUp === 0
        ? 'no member of its mesh responds to it'
        : null;
  if (missing === null) return runsMs >= minMs ? 'good' : 'open';
  return runsMs >= maxMs ? { bad: missing } : 'open';
}
