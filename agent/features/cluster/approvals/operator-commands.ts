import { agentSilent } from '#agent/cli/options.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

const list: NonNullable<VerbSpec['run']> = async (invocation, context) =>
  (await import('./operator-command.ts')).listOperators(invocation, context);

export const operatorCommand: VerbSpec = {
  name: 'operator',
  summary: 'manage the people who may operate the mesh',
  description:
    "An operator is a person's key, kept in ~/.config/robonet/operator.key or the file named by ROBONET_OPERATOR_KEY. It is an OpenSSH Ed25519 key: `ssh-keygen -p -f FILE` sets a passphrase, and `ssh-add FILE` keeps it in the SSH agent.",
  examples: [['robonet operator list', 'names, roles and public keys']],
  exits: [agentSilent],
  run: list,
  verbs: [
    {
      name: 'list',
      summary: 'list the operators',
      examples: [['robonet operator list', 'names, roles and public keys']],
      exits: [agentSilent],
      run: list,
    },
    {
      name: 'key',
      summary: 'print your public key; creates a key if you have none',
      examples: [['robonet operator key', 'send the output to an admin']],
      run: async (_invocation, context) => (await import('./operator-command.ts')).showKey(context),
    },
  ],
};
