/** The auto-update commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { OptionSpec, VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';

const scheduleOptions = (first: string): readonly OptionSpec[] => [
  { flags: '--cron <pattern>', text: `minute, hour, day, month and weekday (a new schedule: ${first})` },
  { flags: '--now', text: 'also run it now, and wait for the result' },
  { flags: '--off', text: 'end the schedule', conflicts: ['cron', 'now'] },
  ...highRiskOptions,
];
const exits = [[EXIT.failed, 'with --now: the update failed or was undone'], notApproved, agentSilent] as const;

const verbs: readonly VerbSpec[] = [
  {
    name: 'list',
    summary: 'show the schedules and their last results',
    examples: [['robonet auto-update list', 'asks no registry']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./auto-update-command.ts')).listSchedules(invocation, context),
  },
  {
    name: 'app',
    summary: 'update an app to newer container images on a schedule',
    description:
      'If an update fails, the earlier version runs again on its own data, newer data is set aside as a snapshot, and the images are not tried again. To update once, use `robonet app update`.',
    arguments: [{ form: '<app>', text: 'the name of the app' }],
    options: [
      { flags: '--min-age <duration>', text: 'install only images that are this old', parse: parseDuration },
      ...scheduleOptions('daily at 04:00'),
    ],
    examples: [['robonet auto-update app feeds --min-age 3d', 'every night, with images that are three days old']],
    exits,
    run: async (invocation, context) => (await import('./auto-update-command.ts')).scheduleApp(invocation, context),
  },
  {
    name: 'nodes',
    summary: "update the packages of the nodes' operating systems on a schedule",
    description:
      'One node at a time moves its services away, updates, reboots if needed, and is checked. A node that runs a roboNet system image or Raspberry Pi OS undoes an update that fails. The first failure ends the run. To update once, use `robonet update-packages`.',
    options: [
      { flags: '--on <node>', text: 'only this node (repeatable)', repeatable: true, complete: nodeNames },
      { flags: '--all', text: 'all nodes that do not sleep (the default of a new schedule)', conflicts: ['on'] },
      {
        flags: '--reboots <when>',
        text: 'whether a node may reboot, other than to undo an update (a new schedule: needed)',
        choices: ['needed', 'never'],
      },
      ...scheduleOptions('Sundays at 02:00'),
    ],
    examples: [['robonet auto-update nodes --cron "30 3 * * 6"', 'on Saturdays at 03:30']],
    exits: [...exits, [EXIT.partlyFailed, 'with --now: an offline server was left out']],
    run: async (invocation, context) => (await import('./auto-update-command.ts')).scheduleNodes(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Manage machines',
    commands: [{ name: 'auto-update', summary: "update apps and the nodes' operating systems on a schedule", verbs }],
  },
];
