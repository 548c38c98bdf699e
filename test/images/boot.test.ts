/**
 * The very image that was built starts in a virtual computer on the virtual LAN, beside a mesh and a foreign mesh that answers first:
 * its card was made by `provision image --personalise` with an invitation for it. The plug is pulled in the middle of its first start, and of an update.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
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
import { hasKvm, Machine, type MachineKind } from './machine.ts';
import { cutWhileUpdating, onBoard } from './updating.ts';

/** Emulated processors are ten to thirty times slower than real ones; what is promised to people is measured on those. */
const STARTED_WITHIN_MS = 1_500_000;
const GIBIBYTE = 1024 ** 3;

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
let folder = '';
let router: { readonly child: { kill(signal: NodeJS.Signals): unknown } } | undefined;
const machines: Machine[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'robonet-boards-'));
  router = await serveAddresses(lan.lab.bridge, folder);
});
afterEach(async (context) => {
  if (context.task.result?.state === 'fail')
    for (const machine of machines) process.stderr.write(`\n${machine.evidence()}\n`);
  for (const machine of machines.splice(0)) await machine.remove();
});
afterAll(async () => {
  router?.child.kill('SIGTERM');
  await rm(folder, { recursive: true, force: true });
});

async function machineWith(
  name: string,
  kind: MachineKind,
  mac: string,
  options: readonly string[],
  clock?: string,
): Promise<Machine> {
  const image = imageOf(kind === 'arm64' ? 'robonet-raspberry-pi' : 'robonet-mini-pc');
  const [disk = ''] = await cardsFrom(lan.host('laptop'), image, folder, ['--name', name, ...options]);
  const machine = await Machine.make(
    { name, kind, disk, mac, bridge: lan.lab.bridge, cardSize: '4G', ...(clock === undefined ? {} : { clock }) },
    join(folder, name),
  );
  machines.push(machine);
  return machine;
}

describe.each([
  ['arm64', 'attic-pi', 'dc:a6:32:00:00:01', '10.77.0.241'],
  ['bios', 'old-pc', '3c:d9:2b:00:00:02', '10.77.0.242'],
  ['uefi', 'mini-pc', 'a4:bf:01:00:00:03', '10.77.0.243'],
] as const)('the image on a computer of kind %s', (kind, name, mac, laptopAddress) => {
  test(
    `joins by itself, without a clock, after its plug was pulled during the first start${hasKvm(kind) ? '' : ' (emulated: no KVM)'}`,
    { timeout: 4 * STARTED_WITHIN_MS },
    async () => {
      // Each image is updated once; the third computer shows that SSH is off without a key.
      const isUpdated = kind !== 'uefi';
      const key = isUpdated ? ['--ssh-key', lan.host('laptop').path('/root/.ssh/id_ed25519.pub')] : [];
      const machine = await machineWith(name, kind, mac, key, '2001-01-01T00:00:00');
      await giveAddressAway(lan.host('laptop'), lan.host('neighbour'), laptopAddress);
      await machine.powerOn();
      // The root file system has just taken the whole card; nothing of the first start is finished.
      await machine.shows(/resized filesystem to/, STARTED_WITHIN_MS);
      await machine.powerCut();
      const cut = machine.console.length;
      const startedAt = performance.now();
      await machine.powerOn();
      await machine.shows(FOREIGN_ANSWERED, STARTED_WITHIN_MS, cut);
      await lan.host('laptop').replug();
      const members = ['laptop', name];
      // Also after a failure, because the next machine expects to be the only other member.
      onTestFinished(async () => void (await lan.host('laptop').run(['robonet', 'node', 'forget', name])));
      await waitForMembers(lan.host('laptop'), members, async () => machine.evidence(), STARTED_WITHIN_MS);
      expect(machine.console.match(/roboNet: the card is sound/g), 'checked at the first start alone').toHaveLength(1);
      const joinedMs = Math.round(performance.now() - startedAt);
      record({
        useCase: 'images',
        what: `${kind}${hasKvm(kind) ? '' : ', emulated'}: from power-on to a member`,
        measuredMs: joinedMs,
        promisedMs: null,
      });
      const node = (await nodesOf(lan.host('laptop'))).find((each) => each.name === name);
      // The phrase on its own screen, the whole card in use, and without a key nobody at the door.
      await machine.shows(new RegExp(`roboNet  ${name}  ${node?.fingerprint ?? 'unknown'}`), STARTED_WITHIN_MS, cut);
      const capabilities = await waitFor(
        'it says what it is',
        { withinMs: STARTED_WITHIN_MS },
        async () => (await nodesOf(lan.host('laptop'))).find((each) => each.name === name)?.capabilities ?? undefined,
      );
      expect(capabilities.value.storage.bytes).toBeGreaterThan(3 * GIBIBYTE);
      const row = (await scan(lan.host('laptop'))).hosts.find(({ mac: seen }) => seen === mac);
      expect(row).toMatchObject({ standing: 'member', ...(isUpdated ? {} : { os: null }) });
      expect((await statusOf(lan.host('neighbour'))).nodes).toHaveLength(1);
      expect((await robonetOk<{ readonly signs: string }>(lan.host('laptop'), ['blink', name])).signs).toContain(
        'its screen shows a message',
      );
      await machine.shows(/note {5}the clock is not synchronised/, STARTED_WITHIN_MS, cut);
      await waitFor('the mesh knows of its clock', { withinMs: STARTED_WITHIN_MS }, async () =>
        (await nodesOf(lan.host('laptop'))).some(
          (each) => each.name === name && each.conditions.some((one) => one.kind === 'clock-unsynchronised'),
        ),
      );
      if (isUpdated) {
        const address = row?.address ?? '';
        const { runs, either } = await cutWhileUpdating(machine, address, lan.host('laptop'), STARTED_WITHIN_MS);
        expect(either).toContain(runs);
        await waitForMembers(lan.host('laptop'), members, async () => machine.evidence());
        expect((await nodesOf(lan.host('laptop'))).find((each) => each.name === name)?.fingerprint).toBe(
          node?.fingerprint,
        );
        expect(await lan.host('laptop').check(onBoard(address, 'systemctl is-active systemd-timesyncd'))).toBe(
          'active\n',
        );
        expect(await lan.host('laptop').check(['getent', 'ahostsv4', `${name}.local`])).toContain(address);
      }
      await robonetOk(lan.host('laptop'), ['node', 'forget', name]);
    },
  );
});
