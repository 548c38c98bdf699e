/** The federation commands. Their handlers load only when they run. */
import { completer, COMPLETION } from '#agent/cli/connection.ts';
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { changeCommand } from '#agent/features/cluster/changes/public/command.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { formatHostPort, parseHostPort } from '#core/terminal/address.ts';
import { parsed, type Parsed } from '#core/terminal/parsed.ts';

const meshNames = completer(async (client) =>
  (await client.call('federation', {}, COMPLETION)).sites.map(({ name }) => name),
);

/** What other meshes can be granted: three rights, and the jobs that this release offers. */
const RIGHTS = ['capability', 'command', 'drill', 'offload', 'transit'] as const;
const LIMITS = 'the limits tasks=N, minutes=N and megabytes=N';
const BORDER_PORT_DEFAULT = 7_412;

const unknown = [EXIT.badInput, 'no such mesh'] as const;
const meshArgument: ArgumentSpec = {
  form: '<mesh>',
  text: 'its local name, from `robonet federation`',
  complete: meshNames,
};

const doorOption: OptionSpec = {
  flags: '--door <host[:port]>',
  text: `the address at which the other mesh can reach this one (default port: ${String(BORDER_PORT_DEFAULT)})`,
  repeatable: true,
  parse: parseDoor,
};

function parseDoor(text: string): Parsed<string> {
  const place = parseHostPort(text);
  return place.kind === 'problem'
    ? place
    : parsed(formatHostPort(place.value.host, place.value.port ?? BORDER_PORT_DEFAULT));
}

const rightsOf = async (typed = ''): Promise<readonly string[]> =>
  (await import('./rights.ts')).rightsOf(typed, RIGHTS);

const federationVerb: VerbSpec = {
  name: 'federation',
  summary: 'connect this mesh to other meshes, and list those federated meshes',
  description:
    "Two meshes that add each other can exchange requests. Neither sees the other's nodes, names or addresses, and each controls what the other may use.",
  examples: [
    ['robonet federation', 'known meshes, their link state and their capacity'],
    ['robonet federation card --door home.example.net', 'give this card to the owner of the other mesh'],
    ['robonet federation add rnsite1-… --allow capability,drill', "add the other mesh's card; do this on both sides"],
    ['robonet run --on workshop -- uname -m', 'run a task on the mesh "workshop"'],
  ],
  exits: [agentSilent],
  verbs: [
    {
      name: 'card',
      summary: "print this mesh's federation card, which introduces it to another mesh",
      description:
        'The card contains no secret. One of the two meshes needs an address (--door) that the other can reach; forward that port to any node. Every node listens on it once a card has been created.',
      options: [doorOption, dryRunOption],
      examples: [
        ['robonet federation card', 'this mesh connects to the other one'],
        ['robonet federation card --door home.example.net', 'the other mesh can also connect to this one'],
      ],
      exits: [agentSilent, [EXIT.tryAgain, 'not all voters are online to sign for the mesh']],
      run: changeCommand(
        async () => (await import('./changes.ts')).createCard,
        (invocation) => ({ doors: invocation.texts('door') }),
        { document: 'federation-card' },
      ),
    },
    {
      name: 'add',
      summary: 'federate with another mesh; needs approval',
      arguments: [
        { form: '<card>', text: "the other mesh's federation card, or the fingerprint of its pending request" },
      ],
      options: [
        { flags: '--name <name>', text: 'a local name for it (default: its own name)' },
        {
          flags: '--allow <rights>',
          text: `its rights in this mesh, comma-separated: ${RIGHTS.join(', ')}, and ${LIMITS} (default: nothing)`,
        },
        dryRunOption,
      ],
      examples: [
        [
          'robonet federation add rnsite1-… --name workshop --allow capability',
          "let it see this mesh's total capacity",
        ],
      ],
      exits: [agentSilent, notApproved, [EXIT.badInput, 'the card cannot be read, or the name is taken']],
      run: changeCommand(
        async () => (await import('./changes.ts')).addMesh,
        async (invocation) => ({
          card: invocation.argument(0) ?? '',
          name: invocation.text('name'),
          rights: await rightsOf(invocation.text('allow')),
        }),
        { document: 'federation-set' },
      ),
    },
    {
      name: 'allow',
      summary: 'change the rights of another mesh; needs approval',
      arguments: [
        meshArgument,
        { form: '<rights>', text: `comma-separated: ${RIGHTS.join(', ')}, and ${LIMITS}; or "nothing"` },
      ],
      options: [dryRunOption],
      examples: [
        ['robonet federation allow workshop drill,capability', 'these two, and no others'],
        ['robonet federation allow workshop command,tasks=4,minutes=60', 'four tasks at once, for an hour each'],
      ],
      exits: [agentSilent, notApproved, unknown],
      run: changeCommand(
        async () => (await import('./changes.ts')).allowMesh,
        async (invocation) => ({ mesh: invocation.argument(0) ?? '', rights: await rightsOf(invocation.argument(1)) }),
        { document: 'federation-set' },
      ),
    },
    {
      name: 'remove',
      summary: 'end a federation; needs approval',
      arguments: [meshArgument],
      options: [dryRunOption],
      examples: [['robonet federation remove workshop', 'closes the link and drops queued messages']],
      exits: [agentSilent, notApproved, unknown],
      run: changeCommand(
        async () => (await import('./changes.ts')).removeMesh,
        (invocation) => ({ mesh: invocation.argument(0) ?? '' }),
        { document: 'federation-set' },
      ),
    },
    {
      name: 'run',
      summary: 'queue a small job for another mesh, also while its link is down',
      description:
        'This mesh queues the request until it is delivered, and the other mesh runs it once. Ctrl-C stops waiting but does not cancel it.',
      arguments: [
        meshArgument,
        {
          form: '<job>',
          text: '`command`: run the following command, sandboxed, on one of its nodes; `drill`: one node responds and nothing changes',
        },
        {
          form: '[words...]',
          text: 'the command, after --; returns its exit code and up to 2,000 bytes of output',
          isForeign: true,
        },
      ],
      options: [{ flags: '--detach', text: 'print the request ID without waiting' }, dryRunOption],
      examples: [
        ['robonet federation run workshop command -- uname -a', 'the other mesh chooses the node'],
        ['robonet federation run workshop drill', 'if the link is down, it runs after the link returns'],
      ],
      exits: [
        [EXIT.ok, "the command's own exit code"],
        agentSilent,
        unknown,
        [EXIT.notPermitted, 'the other mesh does not allow it'],
      ],
      run: async (invocation, context) => (await import('./federation-command.ts')).runJob(invocation, context),
    },
    {
      name: 'result',
      summary: 'show the result of a request to another mesh, from any node',
      arguments: [{ form: '<request>', text: 'the 8-digit request ID printed by `run`' }],
      examples: [['robonet federation result 3fa9c2d1', 'its result, or that it is still queued']],
      exits: [agentSilent, [EXIT.badInput, 'no such request']],
      run: async (invocation, context) => (await import('./federation-command.ts')).showResult(invocation, context),
    },
  ],
  run: async (invocation, context) => (await import('./federation-command.ts')).showFederation(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ topic: 'Members', commands: [federationVerb] }];
