/** The `store` commands that show and free disk space. */
import { agentSilent, notApproved, highRiskOptions, reasonOption } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const spaceVerbs: readonly VerbSpec[] = [
  {
    name: 'purged',
    summary: 'list purged versions that can still be restored',
    arguments: [{ form: '[prefix]', text: 'a folder, or the beginning of names' }],
    examples: [['robonet store purged photos', 'what was purged, when and by whom']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./space-command.ts')).purged(invocation, context),
  },
  {
    name: 'prune',
    summary: 'free old versions, purged versions or unfinished uploads',
    description:
      "The current version of a file is never touched. Every option except --uploads needs the voters' approval, which an admin's key gives in one step.",
    arguments: [{ form: '[folder]', text: 'a folder or one stored file (default: the whole file store)' }],
    options: [
      { flags: '--old-versions', text: 'replaced and deleted versions' },
      { flags: '--purged', text: 'purged versions that are in their grace period' },
      { flags: '--uploads', text: 'unfinished uploads, including those under way' },
      {
        flags: '--unreferenced',
        text: "data on the nodes' disks that no known stored file uses",
        conflicts: ['oldVersions', 'purged', 'uploads'],
      },
      ...highRiskOptions,
    ],
    examples: [
      ['robonet store prune --old-versions backups', 'free what restic has deleted'],
      ['robonet store prune --uploads --dry-run', 'show what unfinished uploads use'],
    ],
    exits: [agentSilent, notApproved],
    run: async (invocation, context) => (await import('./space-command.ts')).prune(invocation, context),
  },
  {
    name: 'retention',
    summary: 'show or set how long a top-level folder keeps old versions',
    description: "A change needs the voters' approval. Other folders use the setting objects.keep.",
    arguments: [
      { form: '[folder]', text: 'a top-level folder, which is a bucket in S3' },
      { form: '[duration]', text: 'such as 1d or 12w, 0 to keep none, or default' },
    ],
    options: [reasonOption, dryRunOption],
    examples: [
      ['robonet store retention', 'list the folders with a retention of their own'],
      ['robonet store retention backups 2d', 'free what restic deletes after two days'],
    ],
    exits: [agentSilent, notApproved],
    run: async (invocation, context) => (await import('./space-command.ts')).retention(invocation, context),
  },
  {
    name: 'rebuild',
    summary: "show whether this node's index is complete, or end a rebuild that cannot finish",
    description: 'A node rebuilds a lost index by itself, from its journal and from the other nodes.',
    options: [{ flags: '--accept-loss', text: 'continue with the stored files that were found so far' }, dryRunOption],
    examples: [['robonet store rebuild', 'say what a rebuild is waiting for']],
    exits: [[EXIT.tryAgain, 'the index is incomplete'], agentSilent],
    run: async (invocation, context) => (await import('./rebuild-command.ts')).rebuild(invocation, context),
  },
];
