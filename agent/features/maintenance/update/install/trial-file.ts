/** The file that marks a release as on trial. It is line-based, because a shell script reads and extends it (provisioner/plan/gate.ts). Pure. */
import type { Release } from './release.ts';

/** The state that the agent had before the update and must reach again. */
export type Expected = 'nothing' | 'membership' | 'peers';

export interface Trial {
  readonly from: Release;
  readonly to: Release;
  readonly expected: Expected;
}

/** A parsed trial file. */
export interface TrialNote extends Trial {
  readonly starts: number;
  /** Why the new agent declared the trial failed. */
  readonly bad: string | null;
}

export function trialText({ from, to, expected }: Trial): string {
  return `from ${from.version} ${from.build}\nto ${to.version} ${to.build}\nexpects ${expected}\n`;
}

/** Parses a trial file. Undefined if the text is not a trial file. */
export function readTrial(text: string): TrialNote | undefined {
  const release = (word: string): Release | undefined => {
    const [, version, build] = new RegExp(`^${word} (\\S+) (\\S+)$`, 'm').exec(text) ?? [];
    return version === undefined || build === undefined ? undefined : { version, build };
  };
  const from = release('from');
  const to = release('to');
  const expected = (['nothing', 'membership', 'peers'] as const).find((each) => text.includes(`\nexpects ${each}\n`));
  if (from === undefined || to === undefined || expected === undefined) return undefined;
  return {
    from,
    to,
    expected,
    starts: text.match(/^start$/gm)?.length ?? 0,
    bad: /^bad: (.+)$/m.exec(text)?.[1] ?? null,
  };
}

/**
 * The cause of a trial that failed because the node reached no peer. The previous agent recognises this cause by its
 * text, so do not reword it.
 */
export const CUT_OFF = 'no member of its mesh responds to it';

/** The state that the new agent has reached during its trial. */
export interface Progress {
  readonly runsMs: number;
  readonly isMember: boolean;
  readonly peersUp: number;
  /** A description of something else that worked before the update and fails now, or null. */
  readonly broken?: string | null;
}

/** Whether the trial has passed, is still open, or has timed out. */
export function judgeTrial(
  expected: Expected,
  { runsMs, isMember, peersUp, broken = null }: Progress,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
): 'good' | 'open' | { readonly bad: string } {
  const missing =
    expected !== 'nothing' && !isMember
      ? 'it is no longer a member of its mesh'
      : expected === 'peers' && peersUp === 0
        ? CUT_OFF
        : broken;
  if (missing === null) return runsMs >= minMs ? 'good' : 'open';
  return runsMs >= maxMs ? { bad: missing } : 'open';
}
