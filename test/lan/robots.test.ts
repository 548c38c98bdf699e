/** The rover of the guide on two robots, with Debian's Cyclone DDS, through outages and updates. */
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { runChecked } from './lab/command.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms, robonetProgram } from './stage/programs.ts';
import { changed } from './stage/releases.ts';

const LONG = { timeout: 900_000 };
const EXAMPLE = 'docs/examples/rover';
const ROBOTS = ['rover1', 'rover2'];
const SOCKET = '/dev/serial/by-path/platform-xhci-hcd';
const OUTAGES_SECONDS = [3, 12, 40, 6, 20];
const NEXT_BUILD = 'aaaaaaaaaaaa';
/** The lab has no serial ports. The sensor of rover1 reads zeros, and that of rover2 random distances. */
const SENSORS = { rover1: 'c 1 5', rover2: 'c 1 9' };

const sh = async (script, host = 'laptop', stdin = '') =>
  (await lan.host(host).check(['bash', '-ec', `cd /srv; ${script}`], { timeoutMs: 600_000, stdin })).trim();
const until = (what, check) => waitFor(what, { withinMs: 240_000, everyMs: 3_000, evidence: lan.evidence }, check);
const eventually = (script, host?) => until(script, () => sh(script, host).then(() => true));
const plugSensor = (robot, number) =>
  sh(`mknod /dev/ttyUSB${number} ${SENSORS[robot]}; ln -s ../../ttyUSB${number} ${SOCKET}.1-usb-0:1:1.0`, robot);

async function trackOf(robot) {
  const text = await sh('cat /run/robonet-volumes/pool/rover@*/live-*/track/track.csv', robot);
  // The last line may be unfinished.
  return Array.from(text.matchAll(/^(\d+),(\d+),(-?\d+),\d+\n/gm), ([, step, at, distance]) => ({
    step: Number(step),
    second: Math.floor(Number(at) / 1_000),
    distance: Number(distance),
  }));
}

const hasReadings = (robot, isExpected = true) =>
  until(`readings on ${robot}`, async () => {
    expect((await trackOf(robot)).at(-1).distance >= 0).toBe(isExpected);
    return true;
  });

/** The loop has run once, without a missing record, and in every second. */
function expectUnbroken(track) {
  expect(track.filter(({ step }, index) => step !== index + 1).slice(0, 1)).toEqual([]);
  expect(track.filter(({ second }, index) => second - (track[index - 1]?.second ?? second) > 1)).toEqual([]);
}

/** The lab has no registry, so the Dockerfile's compiler command runs on this machine. */
async function compiledImage() {
  const folder = await mkdtemp(join(tmpdir(), 'rover-'));
  try {
    await cp(EXAMPLE, folder, { recursive: true });
    const [, command] = /^RUN (idlc .*)$/m.exec(await readFile(join(folder, 'Dockerfile'), 'utf8'));
    await runChecked(['sh', '-ec', `cd ${folder}; ${command}`]);
    const config = { Env: [`PATH=/bin:${folder}`], StopSignal: 'SIGTERM' };
    const programs = [join(folder, 'rover')];
    return await tinyImage({ name: 'localhost/compiled:1', text: '', programs, applets: ['rm', 'tail'], config });
  } finally {
    await rm(folder, { recursive: true });
  }
}

const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    { name: 'station', kind: 'booted' },
    ...ROBOTS.map((name) => ({ name, kind: 'full' })),
  ],
  async () => {
    const targets = ['station', ...ROBOTS].map((name) => `admin@${lan.host(name).address}`);
    await sh(`provision --found fleet ${targets.join(' ')} --accept-new --yes`);
    for (const robot of ROBOTS) {
      await sh(
        `mkdir -p /dev/serial/by-path; mknod /dev/ttyACM0 c 1 3; ln -s ../../ttyACM0 ${SOCKET}.0-usb-0:1:1.0`,
        robot,
      );
      await plugSensor(robot, 0);
      await sh(`robonet config set class edge --node ${robot}
        robonet node label ${robot} role=rover`);
    }
    await sh('robonet image push -', 'laptop', await compiledImage());
    await cp(EXAMPLE, lan.host('laptop').path('/srv/rover'), { recursive: true });
    await sh(`printf 'FROM localhost/compiled:1\\nCOPY rover.c /\\n' >rover/Dockerfile`);
  },
);

test('each robot runs both containers, and hears only its own sensor', LONG, async () => {
  expect(await sh('robonet app up rover --yes')).toContain('2 of 2 replicas healthy');
  for (const robot of ROBOTS) await hasReadings(robot);
  expect((await trackOf('rover1')).filter(({ distance }) => distance > 0)).toEqual([]);
});

test('the loop and DDS go on through five losses of Wi-Fi', LONG, async () => {
  const robot = lan.host('rover1');
  const earlier = (await trackOf('rover1')).length;
  for (const seconds of OUTAGES_SECONDS) {
    await robot.unplug();
    await sleep(seconds * 1_000);
    await robot.replug();
    await eventually('robonet app list rover --check');
  }
  const track = await trackOf('rover1');
  expectUnbroken(track);
  const during = Map.groupBy(track.slice(earlier), ({ second }) => second);
  expect([...during.values()].slice(1, -1).filter((steps) => steps.every(({ distance }) => distance < 0))).toEqual([]);
});

test('an unplugged sensor stops only its container, and status names it', LONG, async () => {
  await sh(`rm /dev/ttyUSB0 ${SOCKET}.1-*`, 'rover1');
  await eventually('robonet status | grep "hcd.1-usb-0:1:1.0 is missing, so container sensor does not run"');
  await hasReadings('rover1', false);
  await plugSensor('rover1', 1);
  await hasReadings('rover1');
  await eventually('robonet app list rover --check');
  expectUnbroken(await trackOf('rover1'));
});

test('an update of the agent does not interrupt the loop', LONG, async () => {
  const buildOn = async (host) => JSON.parse(await sh('robonet status --json || true', host)).agent.build;
  const next = changed(await readFile(robonetProgram()), [[await buildOn('rover1'), NEXT_BUILD]]);
  await lan.host('rover1').writeFile('/srv/robonet', next);
  await sh('chmod +x robonet; ./robonet update --self', 'rover1');
  await eventually('robonet app list rover --check');
  expect(await buildOn('rover1')).toBe(NEXT_BUILD);
  expectUnbroken(await trackOf('rover1'));
});

test('--watch deploys a saved change, which waits until the robot has stopped driving', LONG, async () => {
  const sourceOn = (robot) => `robonet app exec rover base --on ${robot} -- grep edited /rover.c`;
  await sh('robonet app exec rover base --on rover1 -- touch /data/drive');
  const watching = sh('echo $$ >pid; exec robonet app up rover --watch --canary rover2 --yes >watch.log 2>&1');
  watching.catch(() => undefined);
  await eventually('grep "Watching for changes" watch.log');
  await sh('echo "// edited" >>rover/rover.c');
  await eventually(sourceOn('rover2'));
  await eventually('robonet status | grep -i "waits for.*container base"');
  await eventually('test $(grep -c "Watching for changes" watch.log) = 2');
  await sleep(15_000);
  await expect(sh(sourceOn('rover1'))).rejects.toThrow();
  expectUnbroken(await trackOf('rover1'));

  await sh('robonet app exec rover base --on rover1 -- rm /data/drive');
  await eventually(sourceOn('rover1'));
  await eventually('robonet app list rover --check && grep "rover1 base | stopped after" watch.log');
  await sh('kill -INT $(cat pid)');
  await watching.catch(() => undefined);
  await sh('robonet app list rover --check');
  const log = await sh('cat watch.log');
  for (const robot of ROBOTS) {
    const track = await trackOf(robot);
    const restart = track.findLastIndex(({ step }) => step === 1);
    expectUnbroken(track.slice(0, restart));
    expectUnbroken(track.slice(restart));
    expect(log).toContain(`${robot} base | stopped after ${restart} steps`);
  }
});
