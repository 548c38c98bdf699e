import { agentSilent } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { acceptRisk, asOf, name, notFound, someFailed, tooFew, versionId } from './public/options.ts';

const emptied = [EXIT.badInput, '--mirror found the source empty, or less than half of it'] as const;

export const transferVerbs: readonly VerbSpec[] = [
  {
    name: 'put',
    summary: 'store a file, a folder or standard input',
    description:
      'A folder keeps its links, empty folders, modes and dates. Run it again to resume: unchanged files and finished parts of a large file are skipped.',
    arguments: [
      { form: '<file>', text: 'a file or folder, or - for standard input' },
      { form: '[name]', text: "default: the file's name; with a final / it is appended" },
    ],
    options: [
      { flags: '--mirror', text: 'also delete the stored files that the local folder no longer has' },
      { flags: '--force', text: 'with --mirror: go on although most or all files are gone' },
      acceptRisk,
      dryRunOption,
    ],
    examples: [
      ['robonet store put report.pdf docs/', 'store it as docs/report.pdf'],
      ['robonet store put photos', 'store a folder'],
      ['robonet store put photos --mirror --dry-run', 'show what would be stored and deleted'],
    ],
    exits: [someFailed, emptied, agentSilent, tooFew],
    run: async (invocation, context) => (await import('./put-command.ts')).put(invocation, context),
  },
  {
    name: 'get',
    summary: 'download a stored file or a folder',
    description:
      'A file appears only when it is complete. A local file that is newer, or whose content the store lacks, is kept as NAME.local-TIME. Run it again to resume.',
    arguments: [name, { form: '[file]', text: 'default: the last part of the name; - for standard output' }],
    options: [
      versionId,
      asOf,
      {
        flags: '--mirror',
        text: 'also delete the local files that were deleted in the store',
        conflicts: ['versionId', 'asOf'],
      },
      {
        flags: '--force',
        text: 'overwrite local files without keeping them; with --mirror, delete every file that the store does not have',
      },
      dryRunOption,
    ],
    examples: [
      ['robonet store get docs/report.pdf', 'download one object'],
      ['robonet store get photos restored', 'download everything under photos/'],
      ['robonet store get photos last-week --as-of 7d', 'the folder as it was a week ago'],
    ],
    exits: [notFound, someFailed, emptied, agentSilent, [EXIT.tryAgain, 'no intact copy is reachable']],
    run: async (invocation, context) => (await import('./get-command.ts')).get(invocation, context),
  },
];
