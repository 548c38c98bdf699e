/** With ROBONET_RECORD_STATE=1, writes the fixture that journeys/hold-state.test.ts opens. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { waitFor } from '../lab/wait-for.ts';
import { expectAppData, writeAppData } from '../stage/app-data.ts';
import { followOwnClock, setClock, shellWithOwnClock as shell } from '../stage/clocks.ts';
import { allowOlderDocuments } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { PORTABLE_CONFIG, recordState, RELEASED_HOLD_STATE, releasedProgram } from '../stage/released.ts';

/** The fixture is old from the start, so a test that depends on today's date fails at once. */
const AGE_MS = 600 * DAY;

/** A global app for the robot. It keeps a hold while the file /data/drive exists. */
const MOTORS = `services:
  base:
    image: localhost/notes:1
    command:
      - sh
      - -c
      - |
        while busybox sleep 1; do
          if [ -e /data/drive ]; then : >/tmp/balena/updates.lock; else busybox rm -f /tmp/balena/updates.lock; fi
        done
    init: true
    restart: always
    environment: {TOKEN: '\${TOKEN}'}
    volumes: [data:/data, /usr:/usr:ro]
    deploy: {mode: global}
volumes:
  data:
x-robonet:
  needs: role=robot
`;

const robonet = releasedProgram('robonet', '55b1502ae');
allowOlderDocuments();
const lan = useLan(() =>
  ['attic', 'rover'].map((name) => ({
    name,
    kind: 'full',
    programs: { robonet, busybox: '/bin/busybox' },
    alterations: [followOwnClock],
  })),
);

const until = (what, check) =>
  waitFor(what, { withinMs: 60_000, everyMs: 1_000, evidence: lan.evidence }, () => check().then(() => true));

test(
  '55b1502ae has an edge node, an app under a hold, an open rollout and a backup',
  { timeout: 900_000 },
  async () => {
    const attic = lan.host('attic');
    const rover = lan.host('rover');
    for (const host of [attic, rover]) {
      await host.writeFile('/etc/robonet/config.yaml', PORTABLE_CONFIG);
      await setClock(host, -AGE_MS);
    }
    await shell(attic, 'robonet init homelab');
    await writeAppData(attic);
    await expectAppData(attic, 'later');

    const { token } = JSON.parse(await shell(attic, 'robonet invite --json'));
    await shell(rover, `robonet agent install; echo ${token} | robonet join --token-file - --wait 60`);
    await shell(attic, 'robonet node confirm rover --yes; robonet config set class edge --node rover');
    await shell(attic, 'robonet node label rover role=robot; robonet node away rover --for 7d');
    await attic.writeFile('/root/motors/compose.yaml', MOTORS);
    await until('rover may read images', () =>
      shell(attic, 'cd /root/motors; echo TOKEN=hunter2 >.env; robonet app up --dry-run'),
    );
    await shell(attic, 'cd /root/motors; robonet app up --yes');
    await shell(rover, "podman exec robonet-motors.base sh -c 'echo 42 >/data/odometer; : >/data/drive; sync'");
    await shell(attic, 'robonet backup run /root/backup --on attic --system-disk --every 1d');

    await until('the app keeps a hold', () => shell(attic, "robonet node holds | grep 'keeps a hold'"));
    await shell(attic, 'cd /root/motors; echo TOKEN=hunter3 >.env; robonet app up --yes --detach');
    await until('the update waits', () => shell(attic, "robonet status | grep 'update of motors waits for the hold'"));

    // The release's server lacks the agent, so the canary keeps trying to download it.
    const maintainer = maintainerIn(attic.path('/srv'));
    await maintainer.publish('99.0.0');
    rmSync(join(maintainer.folder, `robonet-linux-${process.arch}.gz`));
    await shell(attic, 'robonet file put /srv/served/release.pub /etc/robonet/release.pub --all');
    await shell(attic, 'systemd-run busybox httpd -f -p 8090 -h /srv/served');
    await shell(attic, `setsid -f robonet update start http://${attic.address}:8090/ --yes >/srv/update.log 2>&1`);
    await until('the rollout runs', async () => {
      const { rollout } = JSON.parse(await shell(attic, 'cat /srv/update.log >&2; robonet update status --json'));
      expect(rollout.state).toBe('running');
    });
    expect(await shell(rover, "podman exec robonet-motors.base sh -c 'echo $TOKEN'")).toContain('hunter2');
    console.log(
      await shell(
        attic,
        'robonet status || :; robonet nodes; robonet nodes --json; robonet update status; robonet operations; robonet backup list --json; robonet backup list /root/backup; robonet app list; robonet volume list',
      ),
    );

    if (process.env['ROBONET_RECORD_STATE'] !== '1') return;
    const expected = { recordedAt: Date.now() - AGE_MS };
    for (const host of [attic, rover]) await recordState(host, RELEASED_HOLD_STATE, expected);
  },
);
