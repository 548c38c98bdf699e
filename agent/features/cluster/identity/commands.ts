/** The identity commands. Their handlers load only when they run. */
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, nodeArgument, refused } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';

const nextKeyOption: OptionSpec = {
  flags: '--next-key <file>',
  text: 'file with the next key or an escrow file, - for standard input',
};

const identityVerb: VerbSpec = {
  name: 'identity',
  summary: "show, rotate or recover this node's identity",
  description:
    'An identity has a current key and a pre-committed next key, and only the next key can replace the current one. Keep the next key off this machine; `provision` escrows it automatically.',
  verbs: [
    {
      name: 'show',
      summary: 'show the fingerprint, identity, hardware binding and location of the next key',
      examples: [['robonet identity show', 'shows the fingerprint to compare before approving this machine']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./identity-command.ts')).showIdentity(invocation, context),
    },
    {
      name: 'settle',
      summary: 'resolve an identity conflict by naming the copy or confirming a restore',
      description:
        'Run this on a voter. Once reachable, the copy archives the identity and requests to join as a new machine; the original is unaffected. If the duplicated node is a voter, run this on the machine you want to keep. If it is the only voter and a copy or old backup has forked the mesh log, this also selects the log to keep.',
      arguments: [nodeArgument],
      options: [
        { flags: '--copy <machine>', text: 'the copy: its boot ID from `robonet status`, its address or its MAC' },
        { flags: '--restored', text: 'there is no second machine: the disk was restored; unfreeze its trust' },
        dryRunOption,
      ],
      examples: [
        ['robonet identity settle attic-pi --copy 4-ab12cd34', 'name the copy by its boot ID'],
        ['robonet identity settle attic-pi --copy 192.168.1.9', 'name the copy by its address'],
        ['robonet identity settle attic-pi --restored', 'one machine, restored from a backup'],
      ],
      exits: [agentSilent, refused, [EXIT.badInput, 'no such node or machine, or there is no conflict']],
      run: changeCommand(
        async () => (await import('./public/changes.ts')).settleIdentity,
        async (invocation) => ({
          node: invocation.argument(0) ?? '',
          copy: (await import('./identity-command.ts')).namedCopy(invocation),
        }),
        { document: 'settled' },
      ),
    },
    {
      name: 'rotate',
      summary: 'replace the current key with the next key',
      options: [nextKeyOption, dryRunOption],
      examples: [
        ['robonet identity rotate', 'if the next key is still on this machine'],
        [
          'provision escrow show attic | ssh attic sudo robonet identity rotate --next-key -',
          'with the key from escrow',
        ],
      ],
      exits: [
        agentSilent,
        [EXIT.badInput, 'not the next key of this identity'],
        [EXIT.tryAgain, 'no member was reached yet'],
      ],
      run: async (invocation, context) => (await import('./identity-command.ts')).rotateIdentity(invocation, context),
    },
    {
      name: 'recover',
      summary: 'recover an identity using only its next key',
      description:
        "Use this when a node's key is lost or may be stolen. On the same machine, the next key is enough. On another machine you also need a fresh identity document from a member. Members then refuse the old key.",
      options: [
        nextKeyOption,
        {
          flags: '--identity <file>',
          text: 'on another machine: the output of `robonet identity document NAME` on a member',
        },
        {
          flags: '--alone',
          text: 'on another machine, when no member is left: assume that the escrow file is up to date',
          conflicts: ['identity'],
        },
        dryRunOption,
      ],
      examples: [
        ['robonet identity recover --next-key attic.key', 'on the machine itself, after its SD card was copied'],
        [
          'robonet identity recover --next-key attic.escrow --identity attic.json',
          'on a new machine, after the old one was lost',
        ],
      ],
      exits: [agentSilent, refused, [EXIT.badInput, 'not the next key of this identity']],
      run: async (invocation, context) => (await import('./identity-command.ts')).recoverIdentity(invocation, context),
    },
    {
      name: 'export-next',
      summary: 'write the next key to a file and delete it from this machine',
      arguments: [{ form: '<file>', text: 'a new file; - for standard output' }],
      options: [
        { flags: '--keep', text: 'with a file: keep the copy on this machine as well' },
        { flags: '--delete', text: 'with -: delete the local copy even though the output cannot be verified' },
        dryRunOption,
      ],
      examples: [
        ['robonet identity export-next /media/usb/attic.key', 'the file is verified before the local copy is deleted'],
        ['robonet identity export-next - | lp', 'on paper; then `robonet identity forget-next DIGEST`'],
      ],
      exits: [agentSilent, [EXIT.badInput, 'the next key is not here, or the file cannot be written']],
      run: async (invocation, context) => (await import('./identity-command.ts')).exportNextKey(invocation, context),
    },
    {
      name: 'forget-next',
      summary: 'delete the local copy of the next key once it is stored elsewhere',
      arguments: [{ form: '<digest>', text: "the key's digest, as printed by `export-next -`" }],
      options: [
        { flags: '--escrowed', text: 'it is in escrow (default: exported)' },
        { flags: '--place <text>', text: 'where it is, for `identity show`' },
        dryRunOption,
      ],
      examples: [
        ['robonet identity forget-next 3fa9… --place "the safe"', 'stealing this machine no longer exposes the key'],
      ],
      exits: [agentSilent, [EXIT.badInput, 'not the next key of this machine']],
      run: async (invocation, context) => (await import('./identity-command.ts')).forgetNextKey(invocation, context),
    },
    {
      name: 'document',
      summary: 'print the public part of an identity, for recovery on another machine',
      arguments: [
        { form: '[node]', text: 'name, fingerprint or identity of a member; default: this node', complete: nodeNames },
      ],
      examples: [['robonet identity document attic > attic.json', 'works on any member; contains no secret']],
      exits: [agentSilent, [EXIT.badInput, 'no such node']],
      run: async (invocation, context) => (await import('./identity-command.ts')).printDocument(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ topic: 'This node', commands: [identityVerb] }];
