import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { tinyImage } from '../lan/stage/container-image.ts';
import { useLan } from '../lan/stage/lan.ts';
import { startPacedModel } from '../lan/stage/models.ts';
import { Publisher } from '../lan/stage/releases.ts';
import { REPOSITORY } from '../lan/stage/sample-package.ts';
import { AppMesh, onAttic } from './app-mesh.ts';

const HOUR_MS = 3_600_000;
const COMPOSE = `name: notes
services: {web: {image: "localhost/tiny:1", ports: ["8080:8080"], volumes: ["data:/data"]}}
volumes: {data: {}}
x-casaos: {title: {en_US: notes}, port_map: "8080"}`;
const CURL = 'curl -fsS -m 60 --retry 10 --retry-delay 5 --retry-all-errors';
const PAGE = `${CURL} -kL http://notes.local/`;
const VOLUME = '/run/robonet-volumes/pool/notes.*/live-*/data';

/** By feature: a script for the laptop, and what it prints. Later ones use what earlier ones made. */
const COMMANDS = {
  status: ['robonet status --verbose || :', /attic +online/],
  hardware: ['robonet node attic', /x64|arm64/],
  discovery: [onAttic('robonet doctor || :'), /multicast/i],
  voters: ['robonet voters', /attic/],
  members: ['robonet invite', /rn/],
  approvals: ['robonet operator list', /admin/],
  access: ['robonet node allow attic secrets', /secrets/],
  drills: ['robonet drill', /attic/],
  identity: [onAttic('robonet identity show'), /[A-Z2-7]{4}-[A-Z2-7]{4}/],
  sentinel: ['robonet sentinel status', /peer/i],
  onboarding: ['robonet colonize', /colonize/i],
  federation: ['robonet federation card --door 10.77.0.21', /rnsite1-/],
  kv: ['robonet kv put colour green; robonet kv get colour', /green$/],
  config: ['robonet config set tasks_per_user 9 --yes; robonet config get tasks_per_user', /\b9\b/],
  apply: ["echo 'files: {/etc/motd: {content: applied}}' >mesh.yaml; robonet apply mesh.yaml --yes", /motd/],
  files: ['robonet file get attic:/etc/motd -', /applied/],
  objects: ['seq 9000 | robonet store put - numbers/all; robonet store get numbers/all - | tail -1', /9000$/],
  s3: ['robonet store s3', /http/],
  tasks: ['robonet run --on attic -- hostname', /^attic$/m],
  secrets: [
    "printf hunter22 | robonet secret set token --on attic; robonet run --on attic --secret T=token --yes -- sh -c 'printf %s $T | wc -c'",
    /^8$/m,
  ],
  terminal: ['script -qec "robonet shell attic --user root --yes -- id" /dev/null < <(sleep 90 2>&-)', /uid=0/],
  queries: ['robonet ask disk; robonet ask security; robonet ask logs', /attic/],
  metrics: ['robonet top --once', /attic.*\d/],
  logs: ['robonet logs --since 1h', /attic/],
  alerts: ['robonet alerts rules', /disk/],
  plugins: [
    'robonet plugin new greet; robonet plugin install ./greet --on attic; robonet run --skill greet Ada',
    /Hello, Ada, from attic/,
  ],
  pools: ['echo 91 | robonet map -- factor', /91: 7 13/],
  forge: ['robonet forge add 10.77.0.10:11434 --on attic; robonet forge ask hello', /You said: hello/],
  actions: ['robonet restart-service avahi-daemon --on attic --yes', /restarted/],
  workflows: [
    "echo '{name: note, steps: {first: {run: hostname}}}' >note.yaml; robonet workflow apply note.yaml; robonet workflow run note",
    /attic/,
  ],
  language: ["robonet do 'how much memory is free on attic'", /attic.*\d/],
  voice: ['robonet voice audit', /no audio/],
  images: ['robonet image push tiny.tar', /tiny:1/],
  catalog: ['robonet app catalog add ./shop; robonet app search notes', /notes/],
  apps: ['robonet app up shop/Apps/notes --yes', /1 of 1 replicas healthy/],
  services: ['robonet service list --check', /notes +1\/1/],
  ingress: [PAGE, /served/],
  volumes: [
    `${onAttic(`cd ${VOLUME}; echo kept >record`)}\nrobonet volume export notes/data data.tar; tar xOf data.tar`,
    /kept/,
  ],
  disks: ['robonet store disk --on attic', /attic/],
  backups: ['robonet backup run backup --system-disk; robonet backup list backup', /notes/],
  ui: [`robonet https local; robonet ui enable; ${CURL} -k https://home.local/`, /<!doctype html/i],
  state: ['robonet state dismiss', /nothing|no /i],
};

describe('kind features: every feature on a real kernel', { timeout: HOUR_MS }, () => {
  const lan = useLan(() => []);
  let mesh;
  beforeAll(async () => {
    mesh = await AppMesh.powerOn(lan.lab);
    await mesh.sh('cat >tiny.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'served' }));
    await mesh.sh('mkdir -p shop/Apps/notes; cat >shop/Apps/notes/docker-compose.yml', COMPOSE);
    await startPacedModel(
      mesh.laptop,
      11_434,
      { text: 'You said: {prompt}', msPerToken: 1, host: mesh.laptop.address },
      HOUR_MS,
    );
    await mesh.eventually(onAttic('true'));
    await mesh.sh('provision --found home admin@10.77.0.21 --accept-new --yes');
  }, HOUR_MS);
  afterAll(() => mesh?.machine.remove());

  test('no feature is left out', () => {
    expect(new Set([...Object.keys(COMMANDS), 'autoupdate', 'update'])).toEqual(
      new Set(features.map(({ name }) => name)),
    );
  });

  test.each(Object.entries(COMMANDS))('%s', async (_, [script, printed]) => {
    expect(await mesh.sh(`exec 2>&1\n${script}`)).toMatch(printed);
  });

  test('update: the agent installs a signed release', async () => {
    const { build } = JSON.parse(await mesh.sh('robonet version --json'));
    const publisher = await Publisher.at(() => mesh.laptop.path('/srv/release'), mesh.machine.arch);
    await publisher.publish('next.gz', [[build, 'aaaaaaaaaaaa']]);
    await mesh.sh('scp -q release/next.gz* release/release.pub admin@10.77.0.21:');
    await mesh.sh(onAttic('robonet update --file next.gz --key release.pub'));
    expect(await mesh.eventually("{ robonet status --verbose || :; } | grep '^agent '")).toContain('aaaaaaaaaaaa');
  });

  test('autoupdate: a package with a new kernel reboots the node, and its app returns with its data', async () => {
    await mesh.sh(onAttic(`${REPOSITORY}\necho 'mkdir /usr/lib/modules/99.0' >/root/hook`));
    await Promise.all([
      // The command loses its only node during the reboot.
      mesh.sh('robonet auto-update nodes --now --yes || :'),
      mesh.machine.followReboot(900_000),
    ]);
    expect(await mesh.eventually('robonet auto-update list | grep rebooted')).toContain('1 package updated');
    expect(await mesh.eventually(PAGE)).toContain('served');
    expect(await mesh.sh(onAttic(`dpkg-query -W sample; cat ${VOLUME}/record`))).toBe('sample\t2\nkept');
  });
});
