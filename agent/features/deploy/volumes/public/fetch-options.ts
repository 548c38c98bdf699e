import type { OptionSpec } from '#core/node/command-line/verb.ts';

/** The options of the commands that copy files out of a volume. */
export const fetchOptions: readonly OptionSpec[] = [
  { flags: '--skip-existing', text: 'copy only what this computer lacks, as a pattern always does' },
  {
    flags: '--remove-source-files',
    text: "then delete each file in the volume whose copy has the same checksum; needs an admin's key",
  },
];
