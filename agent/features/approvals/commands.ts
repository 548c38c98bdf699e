/** The verbs about what others have to agree to: machines that want in, high-risk commands, how many must approve, and the record. */
import { nodeNames, requestNumbers } from '#agent/cli/connection.ts';
import { agentSilent, machineFailed, nodeArgument, notApproved, reasonOption } from '#agent/cli/options.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';

const answerArgument: ArgumentSpec = {
  form: '<request>',
  text: 'a machine by all 16 characters of its fingerprint, XXXX-XXXX-XXXX-XXXX; a command by its 8 digits',
  complete: requestNumbers,
};
const cannot = [EXIT.notPermitted, 'it does not wait, was answered here already, or this node has no say in it'] as const;
const tooFew = [EXIT.tryAgain, 'too few voters can be reached'] as const;

/** A number of approvals, or `default`. */
function parseQuorum(text: string): Parsed<number | null> {
  if (text === 'default') return parsed(null);
  return /^\d{1,3}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is neither a number of voters nor "default"`);
}

export const approvalVerbs: readonly VerbSpec[] = [
  {
    name: 'requests',
    summary: 'machines and commands that wait for approval',
    examples: [
      ['robonet requests', "compare each fingerprint with the machine's own screen"],
      ['robonet requests --json | jq ".approvals[].what"', 'commands that wait: who asks for what on which nodes'],
    ],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).listRequests(invocation, context),
  },
  {
    name: 'approve',
    summary: 'let a waiting machine in, or say yes to a command of another node',
    arguments: [answerArgument],
    options: [
      { flags: '--replaces <node>', text: 'the member whose place a machine takes, because its keys are gone: that identity is closed' },
      reasonOption,
      dryRunOption,
    ],
    examples: [
      ['robonet approve ABCD-EFGH-IJKL-MNOP', "the fingerprint on the machine's own screen"],
      ['robonet approve 3fa9c2d1', 'a command, as `robonet requests` lists it; run this on a voter'],
      ['robonet approve ABCD-EFGH-IJKL-MNOP --replaces attic-pi', 'a reinstalled machine: new identity, trust 0, and the old one is closed'],
    ],
    exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
    run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).approve(invocation, context),
  },
  {
    name: 'deny',
    summary: 'turn a waiting machine away, or end a command before it runs',
    arguments: [answerArgument],
    options: [reasonOption, dryRunOption],
    examples: [
      ['robonet deny ABCD-EFGH-IJKL-MNOP --reason "not ours"', 'the attempt is recorded'],
      ['robonet deny 3fa9c2d1 --reason "not during the party"', 'one no is enough: it runs nowhere'],
    ],
    exits: [agentSilent, cannot, [EXIT.badInput, 'no such request']],
    run: async (invocation, context) => (await import('#agent/features/members/admit-command.ts')).deny(invocation, context),
  },
  {
    name: 'drill',
    summary: 'try out a command that takes approval: it changes nothing',
    description: 'Voters see the request; when enough have approved it, the nodes take their turns one after the other. One no, and nothing runs anywhere.',
    arguments: [{ form: '[nodes...]', text: 'in the order of their turns; default: every node that is online', complete: nodeNames }],
    options: [reasonOption, dryRunOption],
    examples: [
      ['robonet drill', 'then `robonet approve …` on another voter'],
      ['robonet drill attic-pi cellar-pi --reason "first try"', 'two nodes, in this order'],
    ],
    exits: [agentSilent, machineFailed, notApproved, tooFew],
    run: async (invocation, context) => (await import('#agent/features/approvals/drill-command.ts')).drill(invocation, context),
  },
  {
    name: 'voters',
    summary: 'who decides here, and how many of them may be lost',
    description:
      'Decisions of the mesh (who is a member, invitations, bars) need a quorum of its voters. It chooses them by itself: three or five machines that have proved reliable, spread by their label `place`.',
    examples: [
      ['robonet voters', '"3 voters, can lose 1 more"'],
      ['robonet voters add attic-pi', 'it votes as soon as it has caught up with the log'],
      ['robonet voters add laptop --witness', 'the third vote for two machines'],
    ],
    exits: [agentSilent],
    verbs: [
      {
        name: 'add',
        summary: 'give a member a vote',
        description: 'One machine in three may fail, two in five; an even number gives nothing over the odd one below it.',
        arguments: [nodeArgument],
        options: [{ flags: '--witness', text: 'it votes only, and does not lead while another one can: for a laptop' }, dryRunOption],
        examples: [
          ['robonet voters add attic-pi', 'it gets the log first, and votes some ten seconds later'],
          ['robonet voters add laptop --witness', 'of two machines and a laptop any one may be lost'],
        ],
        exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('#agent/features/voters/voters-command.ts')).addVoter(invocation, context),
      },
      {
        name: 'remove',
        summary: 'take a vote away; the member stays, and the last vote too',
        arguments: [nodeArgument],
        options: [dryRunOption],
        examples: [['robonet voters remove attic-pi', 'before the machine is taken away']],
        exits: [agentSilent, notApproved, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('#agent/features/voters/voters-command.ts')).removeVoter(invocation, context),
      },
      {
        name: 'repair',
        summary: 'most voters are gone for good: make this node the only one',
        description:
          'Says who is lost, who is left, who has the newest log and what may be lost, then asks. The mesh keeps its id, members, settings and trust; the repair stands in `robonet audit`. Refused while a quorum can be reached. Every other machine then takes `robonet voters follow`.',
        options: [
          { flags: '--reason <text>', text: 'for the record' },
          { flags: '--confirm <plan>', text: 'do not ask: the id that --dry-run has shown' },
          dryRunOption,
        ],
        examples: [
          ['robonet voters repair --dry-run', 'where things stand, and on which machine to do it'],
          ['robonet voters repair --reason "the cellar was flooded"', 'on one machine only'],
        ],
        exits: [agentSilent],
        run: async (invocation, context) => (await import('#agent/features/voters/repair-command.ts')).repairQuorum(invocation, context),
      },
      {
        name: 'follow',
        summary: 'after a repair: go by the log of that node',
        description:
          'No machine follows a repair unless its owner says so there. The log is fetched and verified, and what changes by it is shown, before you are asked.',
        arguments: [nodeArgument],
        options: [{ flags: '--confirm <plan>', text: 'do not ask: the id that --dry-run has shown' }, dryRunOption],
        examples: [['robonet voters follow attic-pi', 'on every other machine, and on a lost voter that is back']],
        exits: [agentSilent, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('#agent/features/voters/repair-command.ts')).followLog(invocation, context),
      },
    ],
    run: async (invocation, context) => (await import('#agent/features/voters/voters-command.ts')).showVoters(invocation, context),
  },
  {
    name: 'policy',
    summary: 'who may join, and how many must approve which command',
    examples: [['robonet policy', 'every command that takes approval, with its class and its quorum']],
    exits: [agentSilent],
    verbs: [
      {
        name: 'quorum',
        summary: 'how many voters must approve a command, or all of a class, or agree to any decision',
        description: 'From a majority to all. The change takes as many approvals as the command took before, and as many as it will take.',
        arguments: [
          { form: '<command>', text: 'a command or a class, as `robonet policy` lists them, or `decisions`' },
          { form: '<count>', text: 'how many; "default" for as many as the mesh asks for by itself' },
        ],
        options: [dryRunOption],
        examples: [
          ['robonet policy quorum membership 4', 'of five voters four must agree before anybody is removed or barred'],
          ['robonet policy quorum reboot default', 'as before'],
          ['robonet policy quorum decisions 4', 'of five voters four must have what is decided, or it is not'],
        ],
        exits: [agentSilent, notApproved, tooFew, [EXIT.usage, 'no such command']],
        run: async (invocation, context) => (await import('#agent/features/approvals/policy-command.ts')).setQuorum(invocation, context, parseQuorum),
      },
      {
        name: 'admission',
        summary: 'who may join from now on',
        arguments: [{ form: '<mode>', text: 'how new machines get in', choices: ADMISSION_MODES }],
        options: [dryRunOption],
        examples: [['robonet policy admission closed', 'nobody, until it is set otherwise']],
        exits: [agentSilent, notApproved, tooFew],
        run: async (invocation, context) => (await import('#agent/features/approvals/policy-command.ts')).setAdmission(invocation, context),
      },
    ],
    run: async (invocation, context) => (await import('#agent/features/approvals/policy-command.ts')).showPolicy(invocation, context),
  },
  {
    name: 'audit',
    summary: 'who did what: every command with its approvals and effects, verified from the signatures',
    description:
      "Reads the mesh's log from its first entry and believes nothing that is not signed. Any node has all of it, also about nodes that are gone. An exported log is verified without a node.",
    arguments: [{ form: '[request]', text: 'one command from close by' }],
    options: [
      { flags: '--export <file>', text: 'write the signed log for the offline check' },
      { flags: '--verify <file>', text: 'read an exported log; needs no agent and no network' },
    ],
    examples: [
      ['robonet audit', 'the newest last'],
      ['robonet audit 3fa9c2d1', 'who asked, who approved, what became of it on each node'],
      ['robonet audit --export log.json && robonet audit --verify log.json', 'the same, anywhere'],
    ],
    exits: [agentSilent, [EXIT.badInput, 'no such request or file; --verify: the log does not hold']],
    run: async (invocation, context) => (await import('#agent/features/approvals/audit-command.ts')).showAudit(invocation, context),
  },
];
