/** The approvals commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, machineFailed, notApproved, reasonOption } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { ADMISSION_MODES } from '#mesh/admission/roles.ts';
import { contextCommand } from './context-commands.ts';
import { operatorCommand } from './operator-commands.ts';

const tooFew = [EXIT.tryAgain, 'too few voters can be reached'] as const;

/** A number of approvals, or `default`. */
function parseQuorum(text: string): Parsed<number | null> {
  if (text === 'default') return parsed(null);
  return /^\d{1,3}$/.test(text) ? parsed(Number(text)) : problem(`'${text}' is neither a number of voters nor "default"`);
}

export const commands: readonly CommandGroup[] = [
  {
    parent: 'requests',
    commands: [
      {
        name: 'cancel',
        summary: 'cancel a command that waits or is rolling out',
        description: 'Works on the node that issued the command, or anywhere as an admin. A step that has already started finishes.',
        arguments: [{ form: '<request>', text: 'its 8 digits, from `robonet requests`' }],
        options: [dryRunOption],
        examples: [['robonet requests cancel 3fa9c2d1', 'no further node starts it']],
        exits: [agentSilent, [EXIT.notPermitted, 'it has ended, or is not yours'], [EXIT.badInput, 'no such request']],
        run: async (invocation, context) => (await import('./answer-command.ts')).cancelRequest(invocation, context),
      },
    ],
  },
  {
    topic: 'Approvals and security',
    commands: [
      operatorCommand,
      contextCommand,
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
        run: async (invocation, context) => (await import('./drill-command.ts')).drill(invocation, context),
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
              { form: '<command>', text: 'a command or a class, as `robonet policy` lists them, `decisions`, or `admins` (signatures that confirm a command)' },
              { form: '<count>', text: 'how many; "default" for as many as the mesh asks for by itself' },
            ],
            options: [dryRunOption],
            examples: [
              ['robonet policy quorum membership 4', 'of five voters four must agree before anybody is removed or barred'],
              ['robonet policy quorum admins 2', 'two different admins must sign whatever needs a person'],
              ['robonet policy quorum reboot default', 'as before'],
              ['robonet policy quorum decisions 4', 'of five voters four must have what is decided, or it is not'],
            ],
            exits: [agentSilent, notApproved, tooFew, [EXIT.usage, 'no such command']],
            run: async (invocation, context) => (await import('./policy-command.ts')).setQuorum(invocation, context, parseQuorum),
          },
          {
            name: 'admission',
            summary: 'who may join from now on',
            arguments: [{ form: '<mode>', text: 'how new machines get in', choices: ADMISSION_MODES }],
            options: [dryRunOption],
            examples: [['robonet policy admission closed', 'nobody, until it is set otherwise']],
            exits: [agentSilent, notApproved, tooFew],
            run: async (invocation, context) => (await import('./policy-command.ts')).setAdmission(invocation, context),
          },
        ],
        run: async (invocation, context) => (await import('./policy-command.ts')).showPolicy(invocation, context),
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
        run: async (invocation, context) => (await import('./audit-command.ts')).showAudit(invocation, context),
      },
    ],
  },
];
