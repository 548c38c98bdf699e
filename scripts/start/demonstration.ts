/**
 * The demonstration itself, inside the throw-away namespace: a LAN of blank machines becomes a mesh. It prints no result
 * of its own; everything shown comes from the programs, and a program that fails ends it with that program's exit code.
 */
import { parseArgs } from 'node:util';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { statusOf } from '#test/lan/stage/documents.ts';
import { serveUi } from '#test/lan/stage/ui.ts';
import { enableControllers, startHosts, USER } from './hosts.ts';
import { note, perform, step, strong } from './screen.ts';

const { values } = parseArgs({
  options: { keep: { type: 'boolean', default: false }, choose: { type: 'boolean', default: false }, socket: { type: 'string' }, port: { type: 'string' } },
});
let isInShell = false;
// In the shell Ctrl-C belongs to what runs there. Anywhere else it ends the demonstration, and the namespace with it.
process.on('SIGINT', () => {
  if (!isInShell) process.exit(EXIT.interrupted);
});

await demonstrate();
// The hosts are still on and would keep this process: ending it ends the namespace, and with it every one of them.
process.exit(EXIT.ok);

async function demonstrate(): Promise<void> {
  step(2, 'Starting a virtual LAN: a laptop, four blank Pis and two other hosts');
  const { laptop, pis } = await startHosts(await Lab.up(note));

  step(3, 'Creating a mesh and provisioning the Pis');
  await show(laptop, 'sudo', 'robonet', 'init', 'home');
  await show(laptop, 'provision', '--scan', '--user', USER, '--accept-new', ...(values.choose && process.stdin.isTTY ? [] : ['--yes']));
  const members = pis.filter((host) => host.has('/usr/local/bin/robonet'));
  const [pi] = members;

  step(4, 'Running a command everywhere, and asking a question');
  await show(laptop, 'robonet', 'run', '--all', '--', 'hostname');
  await show(laptop, 'robonet', 'do', 'how much memory is free?');
  if (pi !== undefined) await copyFile(pi, laptop);
  if (pi !== undefined && members.length >= 3) await switchOff(laptop, pi);

  process.stdout.write(`\n${strong('Done.')} ${values.keep ? '' : 'To explore this mesh from a shell: npm start -- --keep'}\n`);
  if (!values.keep) return;
  if (!laptop.isOn) await laptop.powerOn().then(() => enableControllers(laptop));
  for (const host of pis) host.followReboots(() => enableControllers(host)).catch((error: unknown) => note(`${host.name} did not boot: ${String(error)}`));
  if (values.socket !== undefined && values.port !== undefined) await offerPage(laptop, values.socket, values.port);
  await keep(laptop);
}

async function offerPage(laptop: Host, socket: string, port: string): Promise<void> {
  await waitFor("the laptop's agent answers", { withinMs: 120_000, everyMs: 500 }, async () => (await statusOf(laptop)).state === 'member');
  const { url } = await serveUi(laptop, USER, socket);
  url.port = port;
  process.stdout.write(`\nThe laptop runs \`robonet ui\`. Open it in your browser:\n\n  ${strong(url.href)}\n\n`);
  note(`From another computer, first run: ssh -L ${port}:localhost:${port} THIS_COMPUTER`);
}

async function copyFile(pi: Host, laptop: Host): Promise<void> {
  step(5, 'Copying 50 MB from a Pi');
  const checksum = await pi.check(['sh', '-c', 'cd /srv && head -c 50000000 /dev/urandom > video.bin && chmod 644 video.bin && sha256sum video.bin']);
  await laptop.writeFile(`/home/${USER}/video.sha256`, checksum);
  await show(laptop, 'robonet', 'file', 'get', `${pi.name}:/srv/video.bin`);
  await show(laptop, 'sha256sum', '--check', 'video.sha256');
}

async function switchOff(laptop: Host, pi: Host): Promise<void> {
  step(6, 'Switching the laptop off: the Pis still make decisions');
  const patience = { withinMs: 120_000, everyMs: 500 };
  await waitFor('the mesh has three voters', patience, async () => (await statusOf(pi)).nodes.filter(({ voter }) => voter).length >= 3);
  await laptop.powerCut();
  await waitFor('a Pi leads and sees the laptop offline', patience, async () => {
    const { mesh, nodes } = await statusOf(pi);
    return (mesh?.leader ?? laptop.name) !== laptop.name && nodes.some(({ name, liveness }) => name === laptop.name && liveness === 'down');
  });
  await show(pi, 'robonet', 'kv', 'put', 'garden/pump', 'on');
  // `status` exits with 1 while a node is offline.
  await perform(pi, ['robonet', 'status']);
}

async function show(host: Host, ...argv: readonly string[]): Promise<void> {
  const code = await perform(host, argv);
  if (code !== EXIT.ok) process.exit(code);
}

/** Leaves the LAN up: a shell on the laptop, or without a terminal until a signal comes. */
async function keep(laptop: Host): Promise<void> {
  if (process.stdin.isTTY) {
    process.stdout.write(`\nThis is a shell on the laptop. The LAN stays up until you leave it (exit, or Ctrl-D). To log in to a Pi: ssh pi-attic.local\n`);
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
