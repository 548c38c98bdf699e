/** The verbs of the colonize role. */
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

export const colonizeVerb: VerbSpec = {
  name: 'colonize',
  summary: 'which nodes take in new machines by themselves; let this one',
  examples: [['robonet colonize', 'who has the role, and what this node has seen and done in it']],
  run: async (invocation, context) => (await import('#agent/features/onboarding/colonize-command.ts')).showRole(invocation, context),
  verbs: [
    {
      name: 'on',
      summary: 'watch the LAN and take in new machines, now and after every restart',
      description:
        'The role is `provision --watch` as a service of this node, with the SSH keys of root; `provision` must be installed. The options are tried first, by a look that adopts nobody. Without --policy new machines are only told of.',
      arguments: [{ form: '[option...]', text: 'after --, as for `provision --watch`; files by their whole path', isForeign: true }],
      options: [dryRunOption],
      examples: [['sudo robonet colonize on -- --policy known-vendor --user pi --accept-new', 'every new Raspberry Pi that takes the key']],
      exits: [
        [EXIT.failed, 'no provision, no systemd, no mesh, or options that do not work'],
        [EXIT.notPermitted, 'not root'],
      ],
      run: async (invocation, context) => (await import('#agent/features/onboarding/colonize-command.ts')).switchOn(invocation, context),
    },
    {
      name: 'off',
      summary: 'take in no more machines',
      options: [dryRunOption],
      examples: [['sudo robonet colonize off', 'who was taken in stays']],
      exits: [[EXIT.notPermitted, 'not root']],
      run: async (invocation, context) => (await import('#agent/features/onboarding/colonize-command.ts')).switchOff(invocation, context),
    },
  ],
};
