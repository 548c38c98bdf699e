/** Workloads against what happens to systemd on a real machine. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 500, evidence: lan.evidence }, () => sh(script, host).then(() => true));
const show = (property) => sh(`systemctl show --value -p ${property} robonet-service-app`, 'pi');
const STARTS = '/var/lib/robonet-services/app/starts';
const APP = `'echo "$WORD" >> starts; echo up; cp /bin/sleep . && exec ./sleep 600'`;
const WORD = `a $b "c" %n \\d`;

const lan = useLan(
  () => [
    { name: 'laptop', programs: { robonet: robonetProgram() } },
    { name: 'pi', kind: 'booted', programs: { robonet: robonetProgram() } },
  ],
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), [lan.host('pi')]);
    await waitForMembers(lan.host('laptop'), ['laptop', 'pi']);
  },
);

test('a service runs a program from its folder, and restarts unchanged after daemon-reload', async () => {
  await sh('mkdir -m 777 "/srv/my files" "/home/my files"', 'pi');
  await sh(
    `robonet service run app --on pi --env 'WORD=${WORD}' --write '/srv/my files' --write '/home/my files' --yes -- sh -c ${APP}`,
  );
  await sh('systemctl stop robonet; systemctl daemon-reload; systemctl kill robonet-service-app', 'pi');
  await eventually(`test $(wc -l < ${STARTS}) = 2`, 'pi');
  expect(await sh(`systemctl start robonet; cat ${STARTS}`, 'pi')).toBe(`${WORD}\n${WORD}`);
  await eventually('robonet service logs app');
  expect((await sh('robonet service logs app')).split('\n')).toEqual([
    expect.stringMatching(/ up$/),
    expect.stringMatching(/ up$/),
  ]);
});

test("an earlier release's unit keeps running, and is replaced when it exits", async () => {
  const description = await show('Description');
  const legacy = `systemd-run --collect --unit robonet-service-app --description '${description}' -p Restart=always -p RestartSec=2 -p StartLimitIntervalSec=0`;
  await sh(
    `systemctl stop robonet robonet-service-app; ${legacy} /bin/sh -c 'exec "$$@"' sh sleep 600; systemctl daemon-reload; systemctl start robonet`,
    'pi',
  );
  const pid = await show('MainPID');
  await eventually('robonet service list app | grep -w healthy && robonet top | grep "service app"');
  expect(await show('MainPID')).toBe(pid);
  await sh(`kill ${pid}`, 'pi');
  await eventually(`test $(wc -l < ${STARTS}) = 3`, 'pi');
});

test('a task refuses a restart, and gets SIGTERM once when it is cancelled', async () => {
  const id = await sh(
    `robonet run --on pi --detach -- sh -c 'trap "echo stopping; exit" TERM; echo paying; sleep 600 & wait'`,
  );
  await eventually(`systemctl list-units --state=running 'robonet-task-*' | grep robonet-task`, 'pi');
  expect(await sh(`! systemctl restart 'robonet-task-*' 2>&1`, 'pi')).toContain('refused');
  await sh(`robonet task cancel ${id}`);
  expect((await sh(`robonet task ${id} || true`)).match(/^(?:paying|stopping)$/gm)).toEqual(['paying', 'stopping']);
  expect(await sh(`systemctl list-units --no-legend 'robonet-task-*'`, 'pi')).toBe('');
});

test('without D-Bus, doctor and a task name the cause', async () => {
  await sh(
    'systemctl stop dbus.socket dbus.service; rm -f /run/dbus/system_bus_socket; systemctl restart robonet',
    'pi',
  );
  expect(await sh('robonet doctor || true', 'pi')).toContain('systemd runs without D-Bus');
  await eventually('{ robonet run --on pi -- true 2>&1 || true; } | grep "apt install dbus"');
});
