/** A failure reported by a program other than the agent. */

/** The possible subjects of a report. */
export const SUBJECTS = ['card', 'update'] as const;

export interface Report {
  readonly about: (typeof SUBJECTS)[number];
  readonly text: string;
}
