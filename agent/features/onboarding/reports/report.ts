/** Something that went wrong outside of any agent, in the words of the program that saw it. */

/** What it can be about. */
export const SUBJECTS = ['card', 'update'] as const;

/** One of them. */
export interface Report {
  readonly about: (typeof SUBJECTS)[number];
  readonly text: string;
}
