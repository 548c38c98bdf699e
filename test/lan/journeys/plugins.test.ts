import { expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { useLan } from '../stage/lan.ts';
import { pluginHosts, preparePluginMesh, shell } from '../stage/plugins.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const lan = useLan(pluginHosts, preparePluginMesh);
const sh = (script, host = 'laptop') => shell(lan.host(host), script);
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 60_000, everyMs: 500, evidence: lan.evidence }, () => sh(script, host).then(() => true));

test('three commands lead from nothing to a skill on another node', async () => {
  await sh('robonet plugin new greet; robonet plugin install ./greet --on pi');
  expect(await sh('robonet run --skill greet Ada')).toBe('Hello, Ada, from pi');
});

test('a node without a sandbox refuses, and doctor says how to enable it', async () => {
  expect(await sh('! robonet plugin install greet --on laptop 2>&1')).toMatch(
    /laptop: sandbox check failed[^]*apt install bubblewrap/,
  );
  expect(await sh('robonet doctor || true')).toMatch(/tiers 1 to 4 are disabled[^]*apt install bubblewrap/);
  expect(await sh('robonet doctor || true', 'pi')).toContain('sandboxed by systemd');
});

// The sensor's files have the kernel's format, but lie outside /sys.
test('the 1-Wire example answers `ask` and sentences', async () => {
  for (const [node, reading] of [
    ['pi', 21_500],
    ['box', 48_000],
  ] as const)
    await sh(
      `mkdir -p w1/28-01; printf '58 01 4b 46 7f ff 08 10 f9 : crc=f9 YES\\n58 01 4b 46 7f ff 08 10 f9 t=${reading}\\n' > w1/28-01/w1_slave`,
      node,
    );
  await sh(
    'robonet plugin new water --template ds18b20; sed -i s,/sys/devices/w1_bus_master1,/srv/w1, water/plugin.yaml',
  );
  await sh('robonet plugin install ./water --on pi --on box --sign --yes');
  expect(await sh('robonet ask water')).toMatch(/box +28-01 +48[^]*pi +28-01 +21/);
  const answer = await sh('robonet do "which nodes have water above 30"');
  expect(answer).toContain('box');
  expect(answer).not.toMatch(/\bpi\b/);
});

test('the HTTP example reports a server that is up, and fails when it is down', async () => {
  await sh('mkdir www; echo ok > www/index.html; busybox httpd -p 127.0.0.1:8080 -h www', 'box');
  await sh('robonet plugin new web --template http-check; robonet plugin install ./web --on box --on pi --sign --yes');
  expect(await sh('robonet ask web')).toMatch(/box .* 1 +HTTP 200\npi .* 0 +connect ECONNREFUSED/);
  await sh('robonet run --on box --skill web; ! robonet run --on pi --skill web');
});

test('the log example summarises files and standard input', async () => {
  await sh(`printf 'error in job 1\\nerror in job 22\\nfine\\n' > /var/log/app.log`, 'pi');
  await sh(
    'robonet plugin new problems --template log-summary; robonet plugin install ./problems --on pi --sign --yes',
  );
  expect(await sh('robonet run --skill problems /var/log/app.log')).toBe('2  error in job #');
  expect(await sh('echo Warning: low | robonet run --skill problems -')).toBe('1  Warning: low');
  expect(await sh('robonet ask problems')).toMatch(/app.log +2 +0/);
});

test('a plugin is upgraded, rolled back and removed', async () => {
  await sh('sed -i s/Hello/Hi/ greet/main.ts; sed -i s/0.1.0/0.2.0/ greet/plugin.yaml; robonet plugin upgrade ./greet');
  expect(await sh('robonet run --skill greet; robonet plugin rollback greet; robonet run --skill greet')).toMatch(
    /^Hi[^]*0.1.0 is running on pi.\nHello/,
  );
  expect(await sh('robonet plugin logs greet')).toContain('greet 0.2.0 started');
  await sh('robonet plugin remove greet');
  await eventually('! robonet run --skill greet');
  await expectNobodyQuarantined(lan);
});
