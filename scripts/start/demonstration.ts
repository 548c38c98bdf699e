/**
 * The demonstration of `npm start`, which runs inside the temporary namespace: a LAN of blank machines becomes a mesh.
 * Apart from the measured times, all results come from the real programs. If a program fails, the demonstration ends
 * with its exit code.
 */
import { parseArgs } from 'node:util';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { statusOf } from '#test/lan/stage/documents.ts';
import { serveUi } from '#test/lan/stage/ui.ts';
import {
  cutPowerOfApp,
  deployApp,
  failUpdate,
  missingForFailover,
  startSurroundings,
  type Surroundings,
} from './app.ts';
import { enableControllers, startHosts, USER } from './hosts.ts';
import { awaitCopy, plugIn } from './plug-in.ts';
import { backUp, restore } from './restore.ts';
import { note, perform, show, step, strong } from './screen.ts';

const PATIENCE = { withinMs: 120_000, everyMs: 500 };

const { values } = parseArgs({
  options: {
    keep: { type: 'boolean', default: false },
    choose: { type: 'boolean', default: false },
    socket: { type: 'string' },
    port: { type: 'string' },
  },
});
let isInShell = false;
// In the shell Ctrl-C belongs to what runs there. Anywhere else it ends the demonstration, and the namespace with it.
process.on('SIGINT', () => {
  if (!isInShell) process.exit(EXIT.interrupted);
});

await demonstrate();
// Exit explicitly, because the running hosts would keep this process alive. That ends the namespace, and all hosts with
// it.
process.exit(EXIT.ok);

async function demonstrate(): Promise<void> {
  step(2, 'Starting a virtual LAN: a laptop, two Pis with Podman, and two other hosts');
  const lab = await Lab.up(note);
  const { laptop, pis: firstPis } = await startHosts(lab);

  step(3, 'Creating a mesh and provisioning the Pis');
  await show(laptop, 'sudo', 'robonet', 'init', 'home');
  await show(
    laptop,
    'provision',
    '--scan',
    '--user',
    USER,
    '--accept-new',
    ...(values.choose && process.stdin.isTTY ? [] : ['--yes']),
  );

  step(4, 'Plugging in another Pi, which joins by itself');
  const pis = [...firstPis, await plugIn(lab, laptop)];
  const members = pis.filter((host) => host.has('/usr/local/bin/robonet'));
  const [pi] = members;
  const surroundings = members.length >= 3 ? startSurroundings(lab) : undefined;

  step(5, 'Running a command everywhere, and asking a question');
  await show(laptop, 'robonet', 'run', '--all', '--', 'hostname');
  await show(laptop, 'robonet', 'do', 'how much memory is free?');
  if (pi !== undefined && surroundings !== undefined) {
    await runApp(laptop, members, await surroundings);
    step(9, 'Backing up the whole mesh');
    const blank = await backUp(lab, laptop);
    await switchOff(laptop, pi);
    step(11, 'Losing every node, and restoring onto a blank Pi');
    await restore(members, blank, (await surroundings).phone);
    await blank.powerCut();
  } else note('The app and the power cuts need three Pis, so they are left out.');

  process.stdout.write(
    `\n${strong('Done.')} ${values.keep ? '' : 'To explore this mesh from a shell: npm start -- --keep'}\n`,
  );
  if (!values.keep) return;
  note('The first mesh gets its power back.');
  for (const host of [laptop, ...pis]) if (!host.isOn) await host.powerOn().then(() => enableControllers(host));
  for (const host of pis)
    host
      .followReboots(() => enableControllers(host))
      .catch((error: unknown) => note(`${host.name} did not boot: ${String(error)}`));
  if (values.socket !== undefined && values.port !== undefined) await offerPage(laptop, values.socket, values.port);
  await keep(laptop);
}

async function offerPage(laptop: Host, socket: string, port: string): Promise<void> {
  await waitFor(
    "the laptop's agent answers",
    { withinMs: 120_000, everyMs: 500 },
    async () => (await statusOf(laptop)).state === 'member',
  );
  const { url } = await serveUi(laptop, USER, socket);
  url.port = port;
  process.stdout.write(`\nThe laptop runs \`robonet ui\`. Open it in your browser:\n\n  ${strong(url.href)}\n\n`);
  note(`From another computer, first run: ssh -L ${port}:localhost:${port} THIS_COMPUTER`);
}

async function runApp(laptop: Host, pis: readonly Host[], surroundings: Surroundings): Promise<void> {
  step(6, 'Deploying a Compose app with PostgreSQL, and writing a record from a phone');
  await deployApp(laptop, surroundings);
  await awaitVoters(laptop);

  const missing = missingForFailover();
  if (missing !== undefined)
    return note(
      `The bad update and the power cut are left out: this computer's kernel offers no ${missing}, so the app's volume has no snapshots or copies.`,
    );

  await awaitCopy(laptop, 'feeds');

  step(7, 'Deploying a bad update, which undoes itself');
  await failUpdate(laptop, surroundings.phone);

  step(8, "Cutting the power of the app's node, with the registry off");
  const pi = await cutPowerOfApp(laptop, pis, surroundings);
  await pi.powerOn().then(() => enableControllers(pi));
  for (const host of [laptop, pi])
    await waitFor(`${pi.name} is back`, PATIENCE, async () => {
      const { state, nodes } = await statusOf(host);
      return state === 'member' && nodes.every(({ liveness }) => liveness === 'up');
    });
  note(`${pi.name} has power again.`);
}

async function awaitVoters(observer: Host): Promise<void> {
  await waitFor('three voters are online', PATIENCE, async () => {
    const { nodes } = await statusOf(observer);
    return nodes.filter(({ voter, liveness }) => voter && liveness === 'up').length >= 3;
  });
}

async function switchOff(laptop: Host, pi: Host): Promise<void> {
  step(10, 'Switching the laptop off: the Pis still make decisions');
  await awaitVoters(pi);
  await laptop.powerCut();
  await waitFor('a Pi leads and sees the laptop offline', PATIENCE, async () => {
    const { mesh, nodes } = await statusOf(pi);
    return (
      (mesh?.leader ?? laptop.name) !== laptop.name &&
      nodes.some(({ name, liveness }) => name === laptop.name && liveness === 'down')
    );
  });
  await show(pi, 'robonet', 'kv', 'put', 'garden/pump', 'on');
  // `status` exits with 1 while a node is offline.
  await perform(pi, ['robonet', 'status']);
}

/** Keeps the virtual LAN running while the user has a shell on the laptop or, without a terminal, until SIGTERM. */
async function keep(laptop: Host): Promise<void> {
  if (process.stdin.isTTY) {
    process.stdout.write(
      `\nThis is a shell on the laptop. The LAN stays up until you leave it (exit, or Ctrl-D). To log in to a Pi: ssh pi-attic.local\n`,
    );
    isInShell = true;
    await perform(laptop, ['bash', '-i'], { isSilent: true });
    isInShell = false;
    return;
  }
  process.stdout.write('\nThere is no terminal for a shell; the LAN stays up until this process is ended.\n');
  await new Promise<void>((resolve) => {
    const alive = setInterval(() => undefined, 60_000);
    process.once('SIGTERM', () => {
      clearInterval(alive);
      resolve();
    });
  });
}
