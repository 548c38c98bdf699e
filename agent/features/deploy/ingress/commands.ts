/** The name commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsePort } from '#core/terminal/address.ts';
import { allowOption } from './public/publish-options.ts';
import { httpsVerbs } from './https-commands.ts';

const nameArgument: ArgumentSpec = { form: '<name>', text: 'such as web, for web.local' };
const unknown = [EXIT.badInput, 'no such name'] as const;

const verbs: readonly VerbSpec[] = [
  {
    name: 'list',
    summary: 'show the published names, their links and the nodes that answer',
    examples: [['robonet name list', 'those of services too']],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./name-command.ts')).listNames(invocation, context),
  },
  {
    name: 'add',
    summary: 'give a name to an HTTP port of a node, such as the web page or S3',
    description:
      'Everybody on your local networks can then reach that port, also if it listens on loopback only. For a service, use its option --publish.',
    arguments: [nameArgument],
    options: [
      { flags: '--port <number>', text: 'a plain HTTP port on 127.0.0.1 of the node', parse: parsePort },
      {
        flags: '--on <node>',
        text: 'a node that has the port (repeatable; default: this one)',
        repeatable: true,
        complete: nodeNames,
      },
      allowOption,
      dryRunOption,
    ],
    examples: [['robonet name add s3 --port 9000', 'after `robonet store s3 --listen 9000 --allow-host s3.local`']],
    exits: [[EXIT.badInput, 'the name is taken'], agentSilent],
    run: async (invocation, context) => (await import('./name-command.ts')).addName(invocation, context),
  },
  {
    name: 'remove',
    summary: 'remove a name that was added',
    arguments: [nameArgument],
    options: [dryRunOption],
    examples: [['robonet name remove s3', 'the endpoint keeps running']],
    exits: [unknown, agentSilent],
    run: async (invocation, context) => (await import('./name-command.ts')).removeName(invocation, context),
  },
  {
    name: 'certificate',
    summary: 'turn on HTTPS for a name, and print the certificate that clients must trust',
    description:
      'The certificate is valid only for the host names of this name; `robonet https` covers all names at once. To use your own, store its chain and key as the secret https-NAME.',
    arguments: [nameArgument],
    options: [
      { flags: '--renew', text: 'replace it, for example after adding a domain or a node' },
      {
        flags: '--on <node>',
        text: 'only this node gets the key and answers for the name (repeatable)',
        repeatable: true,
        complete: nodeNames,
      },
      dryRunOption,
    ],
    examples: [['robonet name certificate web > web.pem', 'then `curl --cacert web.pem https://web.local`']],
    exits: [unknown, notApproved, agentSilent],
    run: async (invocation, context) => (await import('./name-command.ts')).showCertificate(invocation, context),
  },
];

export const commands: readonly CommandGroup[] = [
  {
    topic: 'Run work',
    commands: [
      { name: 'name', summary: 'manage the names, such as wiki.local, at which apps and services are reached', verbs },
      { name: 'https', summary: 'turn on HTTPS for all apps', verbs: httpsVerbs },
    ],
  },
];
