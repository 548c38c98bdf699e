/** The commands that give a new node what the apps need. */
import { agentSilent, nodeArgument, highRiskOptions, notApproved } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const admissionCommands: readonly VerbSpec[] = [
  {
    name: 'confirm',
    summary: "let a machine of yours in, and give it your apps' data and passwords",
    description:
      "This is the usual command for a machine that is waiting or has just joined. The machine is admitted and verified, and installs the packages that apps need. It receives the apps' data and passwords, including the passwords of apps that are tied to other nodes. If it should not get passwords, use `robonet approve` for a waiting machine, or `robonet node verify` for one that has joined.",
    arguments: [{ form: '[node]', text: 'a member, or the fingerprint of a waiting machine' }],
    options: [
      { flags: '--invitation <id>', text: 'confirm the machine that will join with this invitation' },
      { flags: '--no-wait', text: 'return at once if someone else must approve' },
      dryRunOption,
    ],
    examples: [['robonet node confirm XSB4-D6YP-OYGC-MKVQ', 'a machine that `robonet requests` lists']],
    exits: [[EXIT.badInput, 'no such node or invitation'], agentSilent, notApproved],
    run: async (invocation, context) => (await import('./prepare-command.ts')).confirmNode(invocation, context),
  },
  {
    name: 'prepare',
    summary: 'give a node the packages, secrets and certificates that it lacks now',
    description:
      'The command does this once, and waits for the result. For a new machine, use `robonet node confirm`, which also keeps the node supplied later.',
    arguments: [nodeArgument],
    options: [
      { flags: '--apps-only', text: "install nothing, and share only apps' private values and certificates" },
      ...highRiskOptions,
    ],
    examples: [['robonet node prepare attic-pi', 'lists what it lacks, and takes one approval']],
    exits: [[EXIT.badInput, 'no such node'], agentSilent, notApproved],
    run: async (invocation, context) => (await import('./prepare-command.ts')).prepareNode(invocation, context),
  },
];
