/** Sentences that open a shell or forward a port. */
import { commandFrame, optionWords, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const node = { type: 'node', isRequired: true, isSingle: true } as const;
const slots = {
  node,
  user: { type: { choices: { root: 'root' } } },
  account: { type: 'word', after: 'as, as user' },
} as const;

function shell(asked: {
  readonly node: string;
  readonly user: readonly string[] | undefined;
  readonly account: string | undefined;
}): readonly string[] {
  return ['shell', asked.node, ...optionWords('--user', asked.user?.[0] ?? asked.account)];
}

export const vocabulary: Vocabulary = {
  topic: 'shells',
  frames: [
    commandFrame({
      method: 'terminal.open',
      commands: ['shell'],
      examples: ['open a [{user}] shell on {node} [as {account}]'],
      verbs: 'open, start, give, get, launch, drop, open up',
      nouns: ['shell, terminal, console, prompt, command line, bash, ssh session'],
      also: 'me, into, interactive, remote, session',
      slots,
      command: shell,
    }),
    commandFrame({
      method: 'terminal.open',
      commands: ['shell'],
      examples: ['log in to {node} [as {user}] [as {account}]'],
      verbs: 'shell, ssh into, ssh to, log in, log into, log on, login, log me in, log me into, ssh',
      also: 'into',
      slots,
      command: shell,
    }),
    commandFrame({
      method: 'terminal.forward',
      commands: ['forward'],
      examples: ['forward port {port} of {node}'],
      verbs: 'forward, port-forward, port forward, tunnel',
      also: 'port, from, here, localhost, this computer, this machine',
      slots: { node, port: { type: 'number', isRequired: true } },
      command: ({ node, port }) => ['forward', node, String(port)],
    }),
  ],
};
