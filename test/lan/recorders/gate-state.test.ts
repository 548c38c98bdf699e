/** With ROBONET_RECORD_STATE=1, writes the fixture that journeys/gate-state.test.ts opens. */
import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { waitFor } from '../lab/wait-for.ts';
import { followOwnClock, setClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { imageWithoutPrograms } from '../stage/container-image.ts';
import { allowOlderDocuments } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { PORTABLE_CONFIG, recordState, RELEASED_GATE_STATE, releasedProgram } from '../stage/released.ts';

/** The fixture is old from the start, so a test that depends on today's date fails at once. */
const AGE_MS = 600 * DAY;
const NODES = ['attic', 'shed', 'cabin'];

/** It has a private value in a variable, in a URL and in a file, and a scheduled command. */
const COMPOSE = `services:
  web:
    image: localhost/notes:1
    command: [/usr/local/bin/busybox, httpd, -f, -p, '8080', -h, /www]
    init: true
    restart: unless-stopped
    ports: ['8081:8080']
    environment:
      TOKEN: '\${TOKEN}'
      DATABASE_URL: postgres://notes:hunter4@db/notes
      GREETING: hello
    secrets: [key]
    volumes: [data:/www/data, ./site:/www/site:ro, /usr:/usr:ro]
secrets:
  key: {file: ./key}
volumes:
  data:
x-robonet:
  schedules:
    dump:
      cron: '0 3 * * *'
      service: web
      command: echo $$TOKEN >>/www/data/dumps
`;
const WORKFLOW = `name: nightly
triggers: [{cron: '0 2 * * *'}]
steps:
  greet: {run: echo hello}
`;

const robonet = releasedProgram('robonet', 'e7a6c7b97');
allowOlderDocuments();
const lan = useLan(() =>
  NODES.map((name) => ({
    name,
    kind: 'full',
    programs: { robonet, busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  })),
);

const until = (what, check) =>
  waitFor(what, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, () => check().then(() => true));
const onAttic = (script) => shell(lan.host('attic'), script);
const inNotes = (script) => onAttic(`robonet app exec notes web -- sh -c '${script}'`);
const documentOf = async (command) => JSON.parse(await onAttic(`robonet ${command} --json`));

test(
  'e7a6c7b97 has a gated app, schedules, private values and a set-aside snapshot',
  { timeout: 900_000 },
  async () => {
    const [attic, ...others] = NODES.map(lan.host);
    for (const host of [attic, ...others]) {
      await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
      await setClock(host, -AGE_MS);
    }
    await onAttic('robonet init homelab');
    for (const host of others) {
      const { token } = await documentOf('invite');
      await shell(host, `robonet agent install; echo ${token} | robonet join --token-file - --wait 60`);
      await onAttic(`robonet node confirm ${host.name} --yes`);
    }
    await until('three nodes vote', async () => {
      expect((await documentOf('nodes')).nodes.filter(({ voter }) => voter)).toHaveLength(3);
    });

    const stdin = await imageWithoutPrograms({ name: 'localhost/notes:1', text: 'image' });
    await attic.check(['robonet', 'image', 'push', '-'], { stdin, timeoutMs: 120_000 });
    await attic.writeFile('/root/notes/compose.yaml', COMPOSE);
    await onAttic('cd /root/notes; mkdir site; echo bundle >site/file; echo TOKEN=hunter1 >.env; echo hunter5 >key');
    // Without --on, its host path would pin the app to one node, and it could not fail over.
    await onAttic('cd /root/notes; robonet app up --on attic --on shed --on cabin --yes');
    await inNotes('echo earlier >/www/data/file; sync');

    await onAttic('cd /root/notes; echo TOKEN=hunter2 >.env; robonet app up --yes');
    await inNotes('echo set aside >/www/data/file; sync');
    await onAttic('robonet app rollback notes --with-data --yes');
    expect(await inNotes('echo $TOKEN $(busybox cat /www/data/file)')).toContain('hunter1 earlier');
    await inNotes('echo later >/www/data/file; sync');

    await onAttic('robonet app run notes --schedule dump');
    await attic.writeFile('/root/nightly.yaml', WORKFLOW);
    await onAttic('robonet workflow apply /root/nightly.yaml --yes; robonet workflow run nightly');
    await onAttic(
      "robonet auto-update app notes --min-age 3d --yes; robonet auto-update nodes --cron '0 5 * * 0' --yes",
    );

    await until('both standbys are complete, and have the set-aside snapshot', async () => {
      const { volumes } = await documentOf('volume show notes');
      const { snapshots } = await documentOf('volume snapshots notes');
      expect(volumes[0].copies).toMatchObject([{ isComplete: true }, { isComplete: true }]);
      expect(snapshots.find(({ label }) => label === 'unreplicated').nodes).toHaveLength(3);
    });
    console.log(
      await onAttic(
        'robonet status || :; for c in "volume show notes" "volume snapshots notes" "app ps notes" "workflow list" "auto-update list"; do robonet $c --json; robonet $c; done',
      ),
    );

    if (process.env['ROBONET_RECORD_STATE'] !== '1') return;
    const expected = { recordedAt: Date.now() - AGE_MS };
    // The agents stop together, so that no standby takes over.
    await Promise.all([attic, ...others].map((host) => recordState(host, RELEASED_GATE_STATE, expected)));
  },
);
