/**
 * A personalised Raspberry Pi image boots on QEMU's generic ARM machine, beside its mesh and a foreign mesh that answers first. The
 * power is cut during its first boot, and during an update of its agent.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { record } from '../lan/lab/report.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { cardsFrom } from '../lan/stage/card.ts';
import { nodesOf, robonetOk, statusOf } from '../lan/stage/documents.ts';
import { FOREIGN_ANSWERED, giveAddressAway } from '../lan/stage/foreign.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found, waitForMembers } from '../lan/stage/mesh.ts';
import { laptopPrograms, robonetProgram } from '../lan/stage/programs.ts';
import { scan } from '../lan/stage/scanning.ts';
import { imageOf, serveAddresses } from './boards.ts';
import { hasKvm, Machine } from './machine.ts';
import { cutWhileUpdating, onBoard } from './updating.ts';

/** Emulated processors are ten to thirty times slower than real ones; what is promised to people is measured on those. */
const STARTED_WITHIN_MS = 1_500_000;
const GIBIBYTE = 1024 ** 3;
const NAME = 'attic-pi';
const MAC = 'dc:a6:32:00:00:01';

const lan = useLan(
  () => [
    { name: 'neighbour', programs: { robonet: robonetProgram() } },
    { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
  ],
  async () => {
    await found(lan.host('neighbour'), { name: 'next-door', admission: 'open' });
    await found(lan.host('laptop'));
  },
);

/** The machine has no clock, and its card has the laptop's SSH key. It ends with the test. */
async function makeMachine(): Promise<Machine> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-boards-'));
  const { bridge } = lan.lab;
  const router = await serveAddresses(bridge, folder);
  const laptop = lan.host('laptop');
  const seed = ['--name', NAME, '--ssh-key', laptop.path('/root/.ssh/id_ed25519.pub')];
  const [disk = ''] = await cardsFrom(laptop, imageOf('robonet-raspberry-pi'), folder, seed);
  const machine = await Machine.make(
    { name: NAME, kind: 'arm64', disk, mac: MAC, bridge, cardSize: '4G', clock: '2001-01-01T00:00:00' },
    join(folder, NAME),
  );
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`\n${machine.evidence()}\n`);
    await machine.remove();
    router.child.kill('SIGTERM');
    await rm(folder, { recursive: true, force: true });
  });
  return machine;
}

test(
  'kind arm64: a card without a clock joins by itself, through power cuts in its first boot and in an update',
  { timeout: 4 * STARTED_WITHIN_MS },
  async () => {
    const laptop = lan.host('laptop');
    const machine = await makeMachine();
    const evidence = async () => machine.evidence();
    const listedNode = async () => (await nodesOf(laptop)).find(({ name }) => name === NAME);
    const patience = { withinMs: STARTED_WITHIN_MS };
    await giveAddressAway(laptop, lan.host('neighbour'), '10.77.0.241');

    await machine.powerOn();
    // The root file system has just grown to the whole card, and the first boot has finished nothing else.
    await machine.shows(/resized filesystem to/, STARTED_WITHIN_MS);
    await machine.powerCut();
    const cut = machine.console.length;
    const startedAt = performance.now();
    await machine.powerOn();
    await machine.shows(FOREIGN_ANSWERED, STARTED_WITHIN_MS, cut);
    await laptop.replug();
    await waitForMembers(laptop, ['laptop', NAME], evidence, STARTED_WITHIN_MS);
    expect(machine.console.match(/roboNet: the card is sound/g), 'checked at the first start alone').toHaveLength(1);
    record({
      useCase: 'images',
      what: `arm64${hasKvm('arm64') ? '' : ', emulated'}: from power-on to a member`,
      measuredMs: Math.round(performance.now() - startedAt),
      promisedMs: null,
    });

    const { fingerprint } = await listedNode();
    await machine.shows(new RegExp(`roboNet  ${NAME}  ${fingerprint}`), STARTED_WITHIN_MS, cut);
    const capabilities = await waitFor(
      'it reports its hardware',
      patience,
      async () => (await listedNode()).capabilities ?? undefined,
    );
    expect(capabilities.value.storage.bytes).toBeGreaterThan(3 * GIBIBYTE);
    // Just after it has joined, an emulated agent can be busy for longer than a scan listens.
    const scanned = await waitFor('a scan lists it as a member', patience, async () => {
      const row = (await scan(laptop)).hosts.find(({ mac }) => mac === MAC);
      expect(row).toMatchObject({ standing: 'member' });
      return row;
    });
    const { address } = scanned.value;
    expect((await statusOf(lan.host('neighbour'))).nodes).toHaveLength(1);
    expect((await robonetOk(laptop, ['blink', NAME])).signs).toContain('its screen shows a message');
    await machine.shows(/note {5}the clock is not synchronised/, STARTED_WITHIN_MS, cut);
    await waitFor('the mesh knows of its clock', patience, async () =>
      (await listedNode()).conditions.some(({ kind }) => kind === 'clock-unsynchronised'),
    );

    const { runs, either } = await cutWhileUpdating(machine, address, laptop, STARTED_WITHIN_MS);
    expect(either).toContain(runs);
    await waitForMembers(laptop, ['laptop', NAME], evidence);
    expect((await listedNode()).fingerprint).toBe(fingerprint);
    expect(await laptop.check(onBoard(address, 'systemctl is-active systemd-timesyncd'))).toBe('active\n');
    expect(await laptop.check(['getent', 'ahostsv4', `${NAME}.local`])).toContain(address);
  },
);
