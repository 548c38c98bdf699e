/** Raspberry Pi OS, as Imager writes it, is plugged in beside a machine that poses as a Pi. */
import { afterAll, expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { piOsTree } from './lab/base-tree.ts';
import { waitFor } from './lab/wait-for.ts';
import { robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { LAB_CARD, OWNER, piOsSystem, writeImagerCard } from './stage/pi-os.ts';
import { waitForPodman } from './stage/pi-os-owner.ts';
import { laptopPrograms } from './stage/programs.ts';
import { startRouter } from './stage/router.ts';

const SLOW = { timeout: 15 * MINUTE };
let laptop, kitchen, impostor, keyLine, stopRouter;

const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    { name: 'poser', kind: 'booted', maker: 'raspberry-pi-5' },
  ],
  async () => {
    laptop = lan.host('laptop');
    await lan.host('poser').check(['systemctl', 'stop', 'ssh']);
    stopRouter = await startRouter(laptop);
    await found(laptop);
  },
);
afterAll(() => {
  impostor?.child.kill();
  return stopRouter?.();
});

const roleOf = async () => (await robonetOk(laptop, ['colonize'])).role;
const reach = (name, state) =>
  waitFor(
    `${name} is ${state}`,
    { withinMs: 6 * MINUTE, everyMs: 4_000, evidence: async () => JSON.stringify(await roleOf()) },
    async () => (await roleOf()).machines.some((each) => each.name === name && each.state === state),
  );

test('a card with the key line becomes a confirmed node, and keeps no copy of the secret', SLOW, async () => {
  const options = ['--user', 'owner', '--ask-sudo-password', '--every', '10s'];
  const printed = await laptop.check(['robonet', 'colonize', 'on', '--', ...options], {
    stdin: `${OWNER.password}\n`,
    timeoutMs: 4 * MINUTE,
  });
  [keyLine] = /^ssh-.*/m.exec(printed);
  const card = writeImagerCard(laptop.path('/media/kitchen'), 'kitchen', keyLine);
  const alterations = [piOsSystem(card, LAB_CARD)];
  const host = await lan.lab.addHost({
    name: 'kitchen',
    kind: 'full',
    maker: 'raspberry-pi-5',
    base: await piOsTree(),
    alterations,
  });
  const sh = (script, stdin?) => host.check(['sh', '-ec', script], { timeoutMs: 5 * MINUTE, stdin });
  kitchen = { name: 'kitchen', host, sh, withinMs: 5 * MINUTE };

  await reach('kitchen', 'confirmed');
  expect(await robonetOk(laptop, ['node', 'kitchen'])).toMatchObject({ access: { admission: 'verified' } });
  const search =
    'read -r secret; grep -rlsa -D skip "$secret" /boot /etc /home /root /run /tmp /var; journalctl | grep "$secret"';
  expect(await sh(`set +e; ${search}; true`, `${keyLine.slice(-32)}\n`)).toBe('');
  expect(await sh('cat /boot/firmware/user-data')).toContain(keyLine.slice(0, -32));
  await waitForPodman(laptop, kitchen);
});

test('an impostor that accepts every key and relays to the card learns nothing, and is only listed', SLOW, async () => {
  // The card accepts the key again, so that only the relay's signature can be at fault.
  await kitchen.sh('cat >>~owner/.ssh/authorized_keys', `${keyLine}\n`);
  const address = /src (\S+)/.exec(await kitchen.sh('ip -4 route show default'))[1];
  const settings = JSON.stringify({ host: '0.0.0.0', port: 22, card: { host: address, port: 22 }, sudo: 'asks' });
  const module = JSON.stringify(import.meta.resolve('#test/kit/ssh-impostor.ts'));
  const program = `import(${module}).then(({ startImpostor }) => startImpostor({ ...${settings}, learn: console.log }))`;
  impostor = lan.host('poser').startOnNetwork([process.execPath, '-e', program], { timeoutMs: SLOW.timeout });

  await reach('poser', 'listed');
  expect(impostor.stdout()).toContain('relay refused');
  expect(impostor.stdout()).not.toMatch(new RegExp(`${OWNER.password}|${keyLine.slice(-32)}|rnj1|^input`, 'm'));
  const { nodes, problems } = await statusOf(laptop);
  expect(nodes.map(({ name }) => name).sort()).toEqual(['kitchen', 'laptop']);
  expect(problems.filter(({ text }) => text.includes('poser'))).toMatchObject([{ code: 'NEWCOMER_UNCONFIRMED' }]);
});
