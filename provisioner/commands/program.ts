/** The command table of `provision`. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { completionVerb } from '#core/node/command-line/completion.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { dryRunOption, type ProgramSpec, under, type VerbContext } from '#core/node/command-line/verb.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { exportAgents } from '#provisioner/agents/copy-agents.ts';
import { colonize, undo } from './colonize.ts';
import { doctor } from './doctor.ts';
import { imageVerb } from './image.ts';
import { listEscrow, pullEscrow, showEscrow } from './escrow.ts';
import './option-names.ts';
import { agentsOption, inventoryOptions, loginOptions, runOptions, scanOptions, watchOptions } from './options.ts';
import { scanAndChoose } from './scan.ts';
import { hostsOf } from './targets.ts';
import { watchLan } from './watch.ts';
import { makeRunContext } from './run-context.ts';

/** Time to roll back an installation on a slow host after Ctrl-C. */
const cleanUpMsMax = 60_000;

export const program: ProgramSpec = {
  name: 'provision',
  summary: 'Install the roboNet agent on machines over SSH and join them to a mesh.',
  description:
    'It finds machines on the LAN, logs in, installs the agent and joins each one with a single-use invitation. A host that fails is rolled back. --undo reverses a finished installation.',
  version: buildIdentity.version,
  cleanUpMsMax,
  arguments: [{ form: '[host...]', text: 'name, address, user@host, user@host:port, or an alias of ~/.ssh/config' }],
  options: [
    ...under('Find machines', scanOptions),
    ...under('Provision hosts', runOptions),
    ...under('Provision continuously', watchOptions),
    ...under('SSH login', loginOptions),
  ],
  examples: [
    ['provision --scan', 'list the machines on the LAN and choose which ones join'],
    [
      'provision --podman pi@192.168.1.20 pi@192.168.1.21 --ask-password',
      'add two machines with one password, and install Podman, which apps need',
    ],
    ['provision --inventory hosts.yaml --dry-run', 'show what would be done on each host'],
    ['provision --found home kitchen garage', 'create a mesh on the first host and join the second'],
    [
      'provision --watch --policy known-vendor --user admin --accept-new',
      'keep provisioning every new Raspberry Pi that accepts your SSH key',
    ],
    ['provision pi@attic.local --replace', 'a new board or card takes the place of the dead member attic'],
    ['provision --undo kitchen', 'leave the mesh and remove everything that was installed'],
  ],
  exits: [
    [EXIT.failed, 'all hosts failed'],
    [EXIT.partlyFailed, 'some hosts failed, the rest succeeded'],
    [EXIT.badInput, 'the inventory or another file is invalid'],
    [EXIT.unavailable, 'a host is unreachable or unsupported, or the scan found nothing'],
    [EXIT.tryAgain, 'too little disk space, or the connection was lost'],
    [EXIT.notPermitted, 'login, sudo or host key refused'],
    [EXIT.interrupted, 'interrupted; unfinished hosts were rolled back'],
  ],
  run,
  verbs: [
    imageVerb,
    {
      name: 'doctor',
      summary: "check this machine's network, agents, SSH keys and mesh access",
      options: [agentsOption],
      examples: [['provision doctor', 'find what would prevent provisioning']],
      exits: [[EXIT.failed, 'a problem would prevent provisioning']],
      run: doctor,
    },
    {
      name: 'version',
      summary: 'print the version and build',
      examples: [['provision version --json', 'version, build, architecture']],
      run: (_invocation, { output }) => {
        output.line(`provision ${buildIdentity.version} (${buildIdentity.build})`);
        output.document('version', { program: 'provision', ...buildIdentity });
        return EXIT.ok;
      },
    },
    {
      name: 'escrow',
      summary: 'manage the next keys of provisioned hosts, which can replace their identity keys',
      description:
        "Only a node's next key can rotate its identity key or recover a stolen identity. Keys are stored in $XDG_DATA_HOME/robonet/escrow (default: ~/.local/share), one file per identity, readable only by you. Back up that folder.",
      verbs: [
        {
          name: 'list',
          summary: 'list the escrowed keys',
          examples: [['provision escrow list', 'name, fingerprint, mesh, rotation and date']],
          exits: [[EXIT.failed, 'a file is damaged']],
          run: listEscrow,
        },
        {
          name: 'show',
          summary: 'print a next key (secret)',
          arguments: [{ form: '<name>', text: 'name, host, fingerprint or identity' }],
          examples: [
            [
              'provision escrow show attic | ssh attic sudo robonet identity rotate --next-key -',
              'rotate the key of attic',
            ],
            [
              'provision escrow show attic --json > attic.escrow',
              'the whole file, for `robonet identity recover` on another machine',
            ],
          ],
          exits: [[EXIT.badInput, 'no such key']],
          run: showEscrow,
        },
        {
          name: 'pull',
          summary: 'fetch the next key from a host and delete it there',
          arguments: [{ form: '[host...]', text: 'a name from `escrow list`, or a host as for provisioning' }],
          options: [...inventoryOptions, { flags: '-y, --yes', text: 'do not prompt' }, dryRunOption, ...loginOptions],
          examples: [['provision escrow pull attic', 'after a rotation, or for a host that was installed by hand']],
          exits: [
            [EXIT.badInput, 'the key is not on the host'],
            [EXIT.unavailable, 'a host does not answer'],
          ],
          run: pullEscrow,
        },
      ],
    },
    completionVerb('provision'),
  ],
};

async function run(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const folder = invocation.text('exportAgents');
  if (folder !== undefined) {
    await exportAgents(findAgentImages(null), folder);
    return EXIT.ok;
  }
  const scanning = invocation.flag('scan');
  const hosts = hostsOf(invocation);
  if (scanning && hosts.length > 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'hosts were named together with --scan', {
      next: 'Use one or the other: --scan finds machines, and named hosts are provisioned directly.',
    });
  if (invocation.flag('watch')) return await watchLan(invocation, context, makeRunContext(invocation, context));
  if (!scanning && hosts.length === 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'no host was named', {
      next: 'Name hosts, give --inventory FILE, or find some with `provision --scan`; `provision --help` shows examples.',
    });
  sayVerbsMeant(invocation.arguments, context);
  const runContext = makeRunContext(invocation, context);
  if (scanning) return await scanAndChoose(invocation, context, runContext);
  if (invocation.flag('undo')) return await undo(hosts, invocation, context, runContext);
  return await colonize(hosts, invocation, context, runContext);
}

/** Points out a host name that resembles a command, as in `provision doctr`. */
function sayVerbsMeant(hosts: readonly string[], { output }: VerbContext): void {
  for (const host of hosts) {
    const meant = /^[a-z]+$/.test(host)
      ? nearest(host, [...(program.verbs ?? []).map((verb) => verb.name), 'help'])
      : undefined;
    if (meant !== undefined) output.note(`"${host}" is treated as a host name; did you mean \`provision ${meant}\`?`);
  }
}
