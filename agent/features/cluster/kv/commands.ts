import { agentSilent, parseCount } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { HOUR } from '#core/time/time.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';

function parseRevision(text: string): Parsed<number> {
  return /^\d{1,15}$/.test(text)
    ? parsed(Number(text))
    : problem(`'${text}' is not a revision; \`robonet kv list\` shows them`);
}

function parseTtl(text: string): Parsed<number> {
  const ttl = parseDuration(text);
  const isOutside =
    ttl.kind === 'value' && (ttl.value < STORE_LIMITS.leaseMsMin || ttl.value > STORE_LIMITS.leaseMsMax);
  return isOutside ? problem(`'${text}' is not between 1s and 24h`) : ttl;
}

const key: ArgumentSpec = { form: '<key>', text: 'any text, such as garden/pump' };
const prefix: ArgumentSpec = { form: '[prefix]', text: 'only keys that begin with this' };
const local: OptionSpec = { flags: '--local', text: "read this node's copy: needs no quorum, but may be out of date" };
const ifRevision: OptionSpec = {
  flags: '--if-revision <number>',
  text: 'only if the key is at this revision; 0 if it must not exist',
  parse: parseRevision,
};
const noQuorum = [EXIT.tryAgain, 'too few voters are reachable'] as const;

const kvCommand: VerbSpec = {
  name: 'kv',
  summary: 'share small values between all nodes, in the key-value store',
  description:
    'Every member keeps a copy of all keys, so do not store secrets here. A write returns once a majority of the voters has it on disk.',
  examples: [
    ['robonet kv put garden/pump on', 'set a key'],
    ['robonet kv get garden/pump', 'read it on any node'],
  ],
  verbs: [
    {
      name: 'put',
      summary: 'set a key',
      arguments: [key, { form: '[value]', text: 'at most 64 KiB; read from standard input if omitted' }],
      options: [
        { flags: '--file <path>', text: 'read the value from a file' },
        ifRevision,
        { flags: '--ttl <duration>', text: 'delete the key after this time (1s to 24h)', parse: parseTtl },
        dryRunOption,
      ],
      examples: [
        ['robonet kv put garden/pump on', 'create or replace'],
        ['robonet kv put locks/backup kitchen --if-revision 0 --ttl 10m', 'take a lock that expires'],
      ],
      exits: [
        [EXIT.failed, 'the key has another revision, or the quota is full'],
        [EXIT.badInput, 'the value is too large'],
        agentSilent,
        noQuorum,
      ],
      run: async (invocation, context) => (await import('./kv-command.ts')).put(invocation, context),
    },
    {
      name: 'get',
      summary: 'print the value of a key',
      arguments: [key],
      options: [local],
      examples: [['robonet kv get garden/pump --json', 'with its revision']],
      exits: [[EXIT.failed, 'the key does not exist'], agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./kv-command.ts')).get(invocation, context),
    },
    {
      name: 'list',
      summary: 'list keys with their revisions and values',
      arguments: [prefix],
      options: [local, { flags: '--keys-only', text: 'print one key per line' }],
      examples: [['robonet kv list garden/', 'long values are shortened; --json has them whole']],
      exits: [agentSilent, noQuorum],
      run: async (invocation, context) => (await import('./kv-command.ts')).list(invocation, context),
    },
    {
      name: 'delete',
      summary: 'delete a key, or all keys under a prefix',
      arguments: [key],
      options: [
        { flags: '--prefix', text: 'delete every key that begins with this one', conflicts: ['ifRevision'] },
        ifRevision,
        dryRunOption,
      ],
      examples: [['robonet kv delete garden/ --prefix --dry-run', 'count the keys that would be deleted']],
      exits: [[EXIT.failed, 'the key has another revision'], agentSilent, noQuorum],
      run: changeCommand(
        async () => (await import('./changes.ts')).deleteKeys,
        (invocation) => ({
          key: invocation.argument(0) ?? '',
          prefix: invocation.flag('prefix'),
          ifRevision: invocation.number('ifRevision'),
        }),
        { document: 'kv-delete' },
      ),
    },
    {
      name: 'undo',
      summary: 'revert the changes of keys that one operator has made',
      description: 'Needs an admin. A key that somebody else has changed afterwards stays as it is.',
      arguments: [{ form: '<operator>', text: 'a name from `robonet operator list`, or of a revoked operator' }],
      options: [
        { flags: '--since <duration>', text: 'how far back, at most 30 days (default: 1h)', parse: parseDuration },
        dryRunOption,
      ],
      examples: [['robonet kv undo kim --since 2h --dry-run', 'list the keys that would be reverted']],
      exits: [agentSilent, noQuorum],
      run: changeCommand(
        async () => (await import('./changes.ts')).undoChanges,
        (invocation) => ({ operator: invocation.argument(0) ?? '', sinceMs: invocation.number('since') ?? HOUR }),
        { document: 'kv-undo' },
      ),
    },
    {
      name: 'watch',
      summary: 'print changes as they happen',
      arguments: [prefix],
      options: [
        { flags: '--after <revision>', text: 'begin with the changes after this revision', parse: parseRevision },
        { flags: '--count <number>', text: 'exit after this many changes', parse: parseCount },
      ],
      examples: [['robonet kv watch garden/ --json', 'one JSON line for each change, until Ctrl-C']],
      exits: [agentSilent, [EXIT.tryAgain, 'the changes after that revision are no longer kept']],
      run: async (invocation, context) => (await import('./kv-command.ts')).watch(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ topic: 'Data and configuration', commands: [kvCommand] }];
