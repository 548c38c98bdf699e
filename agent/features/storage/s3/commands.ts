import { agentSilent } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/cli/listen-options.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { S3_PORT } from './public/limits.ts';

export const commands: readonly CommandGroup[] = [
  {
    parent: 'store',
    commands: [
      {
        name: 's3',
        summary: 'serve the file store over S3 on this node, and print the address and credentials',
        description:
          'A bucket is a top-level folder of the store. The credentials give full access and are the same on all nodes; `robonet store s3-key` makes limited ones. The endpoint stays on after a restart.',
        options: [
          ...listenOptions(S3_PORT),
          { flags: '--env', text: 'print shell variables for AWS tools, restic and rclone' },
          {
            flags: '--print-cert',
            text: 'print the TLS certificate, for the CA file of a client',
            conflicts: ['env', 'off'],
          },
          { flags: '--rotate', text: 'replace the credentials on all nodes' },
          { flags: '--off', text: 'stop the endpoint on this node', conflicts: ['listen', 'env', 'rotate'] },
          dryRunOption,
        ],
        examples: [
          ['robonet store s3', 'for programs on this node'],
          ['robonet store s3 --listen :9000', 'for the whole network, with TLS'],
          ['robonet store s3 --print-cert > s3.pem', 'then `restic --cacert s3.pem` or `rclone --ca-cert s3.pem`'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('./s3-command.ts')).s3(invocation, context),
      },
      {
        name: 's3-key',
        summary: 'manage S3 keys that are limited to some buckets or to reading',
        examples: [['robonet store s3-key add immich --bucket photos', 'a key for one app']],
        verbs: [
          {
            name: 'add',
            summary: 'add a key, and print its secret once',
            description: 'The key works on all nodes until you remove it or lose your own rights.',
            arguments: [{ form: '<name>', text: 'such as the program that uses it' }],
            options: [
              {
                flags: '--bucket <name>',
                text: 'only this bucket, which the key may create; can be repeated (default: all)',
                repeatable: true,
              },
              { flags: '--read-only', text: 'no writing or deleting' },
              { flags: '--env', text: 'print shell variables for AWS tools, restic and rclone' },
              dryRunOption,
            ],
            examples: [
              ['robonet store s3-key add restic --bucket backups --env', 'for a backup job'],
              ['robonet store s3-key add frame --bucket albums --read-only', 'for a picture frame'],
            ],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./key-command.ts')).add(invocation, context),
          },
          {
            name: 'list',
            summary: 'show the keys, what they may do and who added them',
            examples: [['robonet store s3-key list', 'without their secrets']],
            exits: [agentSilent],
            run: async (invocation, context) => (await import('./key-command.ts')).list(invocation, context),
          },
          {
            name: 'remove',
            summary: 'remove a key on all nodes, which also ends the links that it signed',
            arguments: [{ form: '<name>', text: 'from `robonet store s3-key list`' }],
            options: [dryRunOption],
            examples: [['robonet store s3-key remove frame', 'the objects stay']],
            exits: [agentSilent],
            run: changeCommand(
              async () => (await import('./public/changes.ts')).removeKey,
              (invocation) => ({ name: invocation.argument(0) ?? '' }),
              { document: 'store-s3-key' },
            ),
          },
        ],
      },
    ],
  },
];
