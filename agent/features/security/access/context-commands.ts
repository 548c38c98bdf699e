import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const list: VerbSpec = {
  name: 'list',
  summary: 'list the saved meshes',
  examples: [['robonet context list', 'a star marks the one that commands go to']],
  run: async (invocation, context) => (await import('./context-command.ts')).listContexts(invocation, context),
};

export const contextCommand: VerbSpec = {
  ...list,
  name: 'context',
  summary: 'operate meshes from a computer that is not a member',
  description: 'A context is a saved mesh. Commands reach it through any member, with your operator key.',
  verbs: [
    list,
    {
      name: 'add',
      summary: 'save a mesh that you are an operator of, and use it',
      arguments: [{ form: '<host>', text: 'address of any member, with :PORT if it is not the default' }],
      options: [
        { flags: '--fingerprint <fingerprint>', text: "that member's fingerprint, from `robonet nodes`" },
        dryRunOption,
      ],
      examples: [
        [
          'robonet context add attic-pi.local --fingerprint K7QM-2XWD-P4RT-A6ZB',
          '`robonet operator add` prints this command',
        ],
      ],
      exits: [
        [EXIT.unavailable, 'the member cannot be reached'],
        [EXIT.notPermitted, 'your key is not an operator, or the fingerprint differs'],
      ],
      run: async (invocation, context) => (await import('./context-command.ts')).saveContext(invocation, context),
    },
    {
      name: 'use',
      summary: 'choose the mesh that commands go to',
      arguments: [{ form: '<name>', text: "a saved mesh, or `local` for this computer's agent" }],
      options: [dryRunOption],
      examples: [['robonet context use workshop', 'for one command, add --context workshop instead']],
      run: async (invocation, context) => (await import('./context-command.ts')).useContext(invocation, context),
    },
    {
      name: 'remove',
      summary: 'forget a saved mesh',
      arguments: [{ form: '<name>', text: 'a saved mesh' }],
      options: [dryRunOption],
      examples: [['robonet context remove workshop', 'your key stays an operator there']],
      run: async (invocation, context) => (await import('./context-command.ts')).removeContext(invocation, context),
    },
  ],
};
