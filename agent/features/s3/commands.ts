import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { listenOptions } from '#agent/platform/http/options.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { S3_PORT } from './limits.ts';

export const commands: readonly CommandGroup[] = [
  {
    parent: 'store',
    commands: [
      {
        name: 's3',
        summary: 'serve the store over S3 on this node, and print the address and credentials',
        description:
          'A bucket is a top-level folder of the store. The credentials give full access and are the same on all nodes. The endpoint stays on after a restart.',
        options: [
          ...listenOptions(S3_PORT),
          { flags: '--env', text: 'print shell variables for AWS tools, restic and rclone' },
          { flags: '--print-cert', text: 'print the TLS certificate, for the CA file of a client', conflicts: ['env', 'off'] },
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
    ],
  },
];
