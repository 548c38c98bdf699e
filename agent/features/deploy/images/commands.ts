/** The image commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved, highRiskOptions } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const unusable = [EXIT.badInput, 'the image does not exist, is not valid, or is for another architecture'] as const;

const verbs: readonly VerbSpec[] = [
  {
    name: 'setup',
    summary: 'install Podman, so that nodes can run containers',
    description:
      'It installs the packages of Debian 12 or later with apt, btrfs-progs for the copies of volumes, and restic for backups. By default it does so on every online node that lacks one of them and does not sleep.',
    options: [
      { flags: '--on <node>', text: 'only on this node (repeatable)', repeatable: true, complete: nodeNames },
      ...highRiskOptions,
    ],
    examples: [['robonet image setup --on attic-pi', 'the node then has the skill `containers`']],
    exits: [notApproved, agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).setUpNodes,
      (invocation) => ({ on: [...invocation.texts('on')], reason: invocation.text('reason') }),
      { asks: 'always', document: 'image-setup' },
    ),
  },
  {
    name: 'pull',
    summary: 'fetch the newest image with this name into the mesh',
    description:
      'Running services keep their image until you update them. For a private registry, store USER:PASSWORD in the secret registry.HOST, such as registry.ghcr.io or registry.docker.io.',
    arguments: [{ form: '<image>', text: 'a container image, named as for Docker, such as nginx:1.27' }],
    options: [dryRunOption],
    examples: [['robonet image pull nginx:1.27', 'for the architectures of your nodes']],
    exits: [
      unusable,
      [EXIT.unavailable, 'the registry or the agent is unavailable'],
      [EXIT.tryAgain, 'a rate limit is reached'],
      [EXIT.notPermitted, 'the registry refuses access'],
    ],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).pull,
      (invocation) => ({ image: invocation.argument(0) ?? '' }),
      { document: 'image' },
    ),
  },
  {
    name: 'push',
    summary: 'copy an image from this computer into the mesh, without a registry',
    arguments: [
      {
        form: '<source>',
        text: 'an image of the local Docker or Podman, an archive from `docker save`, or - for standard input',
      },
      { form: '[name]', text: 'its name in the mesh (default: its own)' },
    ],
    options: [dryRunOption],
    examples: [
      ['robonet image push notes:2', 'after `docker build --platform linux/arm64 -t notes:2 .`'],
      ['robonet image push notes.tar notes:2', 'from an archive'],
    ],
    exits: [unusable, agentSilent],
    run: async (invocation, context) => (await import('./push-command.ts')).pushImage(invocation, context),
  },
  {
    name: 'list',
    summary: 'show the images in the mesh, and what uses them',
    examples: [['robonet image list', 'also those that are kept for a rollback']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./image-command.ts')).list(invocation, context),
  },
  {
    name: 'prune',
    summary: 'remove unused images now, instead of after a week',
    arguments: [
      { form: '[image]', text: 'only this image; a pushed one is removed only if it is named or was replaced' },
    ],
    options: [dryRunOption],
    examples: [['robonet image prune --dry-run', 'see what would be removed']],
    exits: [[EXIT.badInput, 'no such image'], agentSilent],
    run: changeCommand(
      async () => (await import('./public/changes.ts')).pruneImages,
      (invocation) => ({ image: invocation.argument(0) }),
      { document: 'image-prune' },
    ),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [{ name: 'image', summary: 'manage the container images that the mesh keeps', verbs }],
  },
];
