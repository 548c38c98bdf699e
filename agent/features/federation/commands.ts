/** The federation commands. Their handlers load only when they run. */
import { completer, COMPLETION } from '#agent/cli/connection.ts';
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { formatHostPort, parseHostPort } from '#core/terminal/address.ts';
import { parsed, type Parsed } from '#core/terminal/parsed.ts';

const meshNames = completer(async (client) => (await client.call('federation', {}, COMPLETION)).sites.map(({ name }) => name));

/** What other meshes may be allowed: two rights, and the jobs that this release does for others. */
const RIGHTS = ['capability', 'command', 'drill', 'transit'] as const;
const BORDER_PORT_DEFAULT = 7_412;

const unknown = [EXIT.badInput, 'no such mesh'] as const;
const meshArgument: ArgumentSpec = { form: '<mesh>', text: 'its name here, as `robonet federation` lists it', complete: meshNames };

const doorOption: OptionSpec = {
  flags: '--door <host[:port]>',
  text: `where the border of this mesh can be reached from the other one; the port is ${String(BORDER_PORT_DEFAULT)} unless another is named`,
  repeatable: true,
  parse: parseDoor,
};

function parseDoor(text: string): Parsed<string> {
  const place = parseHostPort(text);
  return place.kind === 'problem' ? place : parsed(formatHostPort(place.value.host, place.value.port ?? BORDER_PORT_DEFAULT));
}

const federationVerb: VerbSpec = {
  name: 'federation',
  summary: 'other meshes: each is one peer, whatever is behind it',
  description:
    'Two meshes that add each other exchange requests and nothing else. Neither sees the machines, names or addresses of the other, and neither can order anything: each allows what it allows.',
  examples: [
    ['robonet federation', 'which meshes are known, whether they can be reached, what they can do'],
    ['robonet federation card --door home.example.net', 'give this card to the owner of the other mesh'],
    ['robonet federation add rnsite1-… --allow capability,drill', 'the card of the other mesh; both sides do this'],
    ['robonet federation run workshop drill', 'ask the mesh "workshop" for a job'],
  ],
  exits: [agentSilent],
  verbs: [
    {
      name: 'card',
      summary: 'the card of this mesh, for the owner of another one',
      description:
        'No secret is on it. One of the two meshes needs a door that the other can reach; forward that port to any node. From the first card on every node listens there.',
      options: [doorOption],
      examples: [
        ['robonet federation card', 'this mesh will call the other one'],
        ['robonet federation card --door home.example.net', 'the other one may call, too'],
      ],
      exits: [agentSilent, [EXIT.tryAgain, 'not all voters are there to speak for the mesh']],
      run: async (invocation, context) => (await import('./federation-command.ts')).showCard(invocation, context),
    },
    {
      name: 'add',
      summary: 'federate with another mesh; takes the approval of the voters',
      arguments: [{ form: '<card>', text: 'its card, or the fingerprint under which it has asked' }],
      options: [
        { flags: '--name <name>', text: 'what it is called here; default: what it calls itself' },
        { flags: '--allow <rights>', text: `what it may use here, with commas: ${RIGHTS.join(', ')}; default: nothing` },
        dryRunOption,
      ],
      examples: [['robonet federation add rnsite1-… --name workshop --allow capability', 'it sees what this mesh can do in all']],
      exits: [agentSilent, notApproved, [EXIT.badInput, 'the card cannot be read, or the name is taken']],
      run: async (invocation, context) => (await import('./federation-command.ts')).addMesh(invocation, context, RIGHTS),
    },
    {
      name: 'allow',
      summary: 'change what another mesh may use here; takes the approval of the voters',
      arguments: [meshArgument, { form: '<rights>', text: `with commas: ${RIGHTS.join(', ')}; "nothing" for none` }],
      options: [dryRunOption],
      examples: [['robonet federation allow workshop drill,capability', 'these two, and no others']],
      exits: [agentSilent, notApproved, unknown],
      run: async (invocation, context) => (await import('./federation-command.ts')).allowMesh(invocation, context, RIGHTS),
    },
    {
      name: 'remove',
      summary: 'end a federation; takes the approval of the voters',
      arguments: [meshArgument],
      options: [dryRunOption],
      examples: [['robonet federation remove workshop', 'the line is closed, and what waits for it is dropped']],
      exits: [agentSilent, notApproved, unknown],
      run: async (invocation, context) => (await import('./federation-command.ts')).removeMesh(invocation, context),
    },
    {
      name: 'run',
      summary: 'ask another mesh for a job',
      description: 'The request is kept by this mesh until the other one has it, and is done there once. Ctrl-C leaves it on its way.',
      arguments: [
        meshArgument,
        {
          form: '<job>',
          text: '`command`: run the words that follow, without rights, on one of its machines; `drill`: one of them answers, and nothing is changed',
        },
        { form: '[words...]', text: 'the command, after --; its output up to 2 000 bytes comes back, and its exit code', isForeign: true },
      ],
      options: [{ flags: '--detach', text: 'print the number of the request and leave it on its way' }, dryRunOption],
      examples: [
        ['robonet federation run workshop command -- uname -a', 'wherever it fits there'],
        ['robonet federation run workshop drill', 'also while the line is down: it is done when it is back'],
      ],
      exits: [[EXIT.ok, 'the exit code of the command, whatever it is'], agentSilent, unknown, [EXIT.notPermitted, 'the other mesh does not allow it']],
      run: async (invocation, context) => (await import('./federation-command.ts')).runJob(invocation, context),
    },
    {
      name: 'result',
      summary: 'what became of a request to another mesh, from any node',
      arguments: [{ form: '<request>', text: 'the 8 digits that `run` has printed' }],
      examples: [['robonet federation result 3fa9c2d1', 'its answer, or that it still waits']],
      exits: [agentSilent, [EXIT.badInput, 'no such request']],
      run: async (invocation, context) => (await import('./federation-command.ts')).showResult(invocation, context),
    },
  ],
  run: async (invocation, context) => (await import('./federation-command.ts')).showFederation(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ topic: 'Members', commands: [federationVerb] }];
