/** The identity commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';

const nextKeyOption: OptionSpec = { flags: '--next-key <file>', text: 'file with the next key or an escrow file, - for standard input' };

const identityVerb: VerbSpec = {
  name: 'identity',
  summary: "this node's own identity, its keys, and taking one back",
  description:
    'An identity has a key in use and a next key, which it has committed to and which alone may replace the one in use. Keep the next key away from the device: `provision` escrows it when it colonizes.',
  verbs: [
    {
      name: 'show',
      summary: 'fingerprint, identity, what it is bound to, where the next key is',
      examples: [['robonet identity show', 'what people compare before they approve this machine']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./identity-command.ts')).showIdentity(invocation, context),
    },
    {
      name: 'settle',
      summary: 'end a dispute about an identity: which of two machines is the copy, or that there is only one',
      description:
        'Run it on a voter. The copy leaves the identity as soon as it is reached, keeps it aside, and asks to be let in as a new machine; the original goes on as before. Where a voter itself is on two machines, run it on the one that is to stay. Of the only voter it also says which history of the mesh counts, where its copy or an old backup has made a second one.',
      arguments: [nodeArgument],
      options: [
        { flags: '--copy <machine>', text: 'the copy: its boot id as `robonet status` shows it, its address or its MAC' },
        { flags: '--restored', text: 'there is no second machine: its disk was restored, its trust may grow again' },
        dryRunOption,
      ],
      examples: [
        ['robonet identity settle attic-pi --copy 4-ab12cd34', 'of two machines this one is the copy'],
        ['robonet identity settle attic-pi --copy 192.168.1.9', 'the same, by its address'],
        ['robonet identity settle attic-pi --restored', 'one machine, restored from a backup'],
      ],
      exits: [agentSilent, refused, [EXIT.badInput, 'no such node or machine, or nothing in dispute']],
      run: async (invocation, context) => (await import('./settle-command.ts')).settleIdentity(invocation, context),
    },
    {
      name: 'rotate',
      summary: 'replace the key in use by the next one',
      options: [nextKeyOption, dryRunOption],
      examples: [
        ['robonet identity rotate', 'where the next key is still on this device'],
        ['provision escrow show attic | ssh attic sudo robonet identity rotate --next-key -', 'with the key from escrow'],
      ],
      exits: [agentSilent, [EXIT.badInput, 'not the next key of this identity'], [EXIT.tryAgain, 'no member was reached yet']],
      run: async (invocation, context) => (await import('./identity-command.ts')).rotateIdentity(invocation, context),
    },
    {
      name: 'recover',
      summary: 'take an identity back with its next key alone',
      description:
        'For a device whose key may be in other hands, or is lost. On the device itself the next key is enough; on another device the identity comes from a document that a member writes now. Members refuse the former key from then on.',
      options: [
        nextKeyOption,
        { flags: '--identity <file>', text: 'on another device: what a member knows of the identity, from `robonet identity document NAME`' },
        { flags: '--alone', text: 'on another device, when no member is left to ask: trust the escrow file that this is all', conflicts: ['identity'] },
        dryRunOption,
      ],
      examples: [
        ['robonet identity recover --next-key attic.key', 'on the device itself, after its card was copied'],
        ['robonet identity recover --next-key attic.escrow --identity attic.json', 'on a new device, after the old one was lost'],
      ],
      exits: [agentSilent, refused, [EXIT.badInput, 'not the next key of this identity']],
      run: async (invocation, context) => (await import('./identity-command.ts')).recoverIdentity(invocation, context),
    },
    {
      name: 'export-next',
      summary: 'write the next key to a file, and delete it here',
      arguments: [{ form: '<file>', text: 'a new file; - for standard output' }],
      options: [
        { flags: '--keep', text: 'with a file: keep the copy on this device as well' },
        { flags: '--delete', text: 'with -: delete the copy here although nobody can check where it went' },
        dryRunOption,
      ],
      examples: [
        ['robonet identity export-next /media/usb/attic.key', 'written, read back, then deleted here'],
        ['robonet identity export-next - | lp', 'on paper; then `robonet identity forget-next DIGEST`'],
      ],
      exits: [agentSilent, [EXIT.badInput, 'the next key is not here, or the file cannot be written']],
      run: async (invocation, context) => (await import('./identity-command.ts')).exportNextKey(invocation, context),
    },
    {
      name: 'forget-next',
      summary: 'delete the next key here, once it is safe elsewhere',
      arguments: [{ form: '<digest>', text: 'which key is meant, as `export-next -` says' }],
      options: [
        { flags: '--escrowed', text: 'it is in escrow (default: exported)' },
        { flags: '--place <text>', text: 'where it is, for `identity show`' },
        dryRunOption,
      ],
      examples: [['robonet identity forget-next 3fa9… --place "the safe"', 'a thief of this device does not get it']],
      exits: [agentSilent, [EXIT.badInput, 'not the next key of this device']],
      run: async (invocation, context) => (await import('./identity-command.ts')).forgetNextKey(invocation, context),
    },
    {
      name: 'document',
      summary: 'what is public of an identity, for recovering it elsewhere',
      arguments: [{ form: '[node]', text: 'name, fingerprint or identity of a member; default: this node', complete: nodeNames }],
      examples: [['robonet identity document attic > attic.json', 'on any member; no secret']],
      exits: [agentSilent, [EXIT.badInput, 'no such node']],
      run: async (invocation, context) => (await import('./identity-command.ts')).printDocument(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [
  { topic: 'This node', commands: [identityVerb] },
  {
    parent: 'node',
    commands: [
      {
        name: 'bar',
        summary: 'refuse an identity everywhere, for example of a stolen machine',
        arguments: [nodeArgument],
        options: [{ flags: '--reason <text>', text: 'shown wherever it is refused' }, dryRunOption],
        examples: [
          ['robonet node bar attic-pi --reason "stolen from the shed"', 'links are cut; with a TPM or a burnt-in key the machine is barred too'],
          ['robonet node bar attic-pi --dry-run', 'says what would happen'],
        ],
        exits: [agentSilent, refused, [EXIT.badInput, 'no such node']],
        run: async (invocation, context) => (await import('./settle-command.ts')).barNode(invocation, context),
      },
      {
        name: 'unbar',
        summary: 'lift a bar; a conviction is never lifted',
        arguments: [{ form: '<node>', text: 'name, fingerprint or identity, as `robonet nodes` shows it' }],
        options: [dryRunOption],
        examples: [['robonet node unbar attic-pi', 'it is a member again, at trust 0']],
        exits: [agentSilent, refused, [EXIT.badInput, 'nobody of that name is barred']],
        run: async (invocation, context) => (await import('./settle-command.ts')).unbarNode(invocation, context),
      },
    ],
  },
];
