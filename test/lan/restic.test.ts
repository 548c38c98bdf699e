/** Debian's restic under systemd, with a snapshot, a local volume that keeps changing, and a host path. */
import { expect, test } from 'vitest';
import { eventually, provision, sh } from './stage/backup-site.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';

const on = (host, script) => sh(lan.host(host), script);
const lan = useLan(
  () => [
    { name: 'laptop', ownsKey: true, programs: laptopPrograms() },
    { name: 'a', kind: 'full', smallDisks: [{ path: '/srv/films', size: '200m' }] },
  ],
  () => provision(lan.host('laptop'), 'home', [lan.host('a')]),
);

test('a backup changes from archives to restic, frees what it excludes, and restores', async () => {
  const backup = 'robonet backup run /srv/films/backup --on a';
  const live = 'cd /run/robonet-volumes/pool/photos.*/live-*/data';
  const churn = 'while :; do touch cache/1 cache/2; sleep 0.2; rm cache/*; done';
  await on('laptop', 'robonet service run photos --volume data --yes -- sleep 3600');
  await on('a', `${live}; echo one >note; mkdir thumbs; head -c 9M /dev/urandom >thumbs/1; mv /usr/bin/restic{,.off}`);
  expect(await on('laptop', 'robonet backup run earlier --system-disk')).toContain('a lacks restic');
  expect(await on('laptop', 'robonet status --json || true')).toContain('BACKUP_WITHOUT_RESTIC');
  await eventually(lan.host('laptop'), 'robonet node prepare a --dry-run | grep restic');
  await on('a', 'mv /usr/bin/restic{.off,}; echo film >/srv/films/film; chgrp users /srv/films; chmod g+w /srv/films');
  await on(
    'laptop',
    `robonet service run busy --volume cache,copies=1 --write /srv/films --on a --yes -- sh -c '${churn}'`,
  );
  expect(await on('laptop', 'robonet backup run earlier --system-disk')).not.toContain('one point in time');

  await on('laptop', `${backup} --every 1d; ${backup}`);
  await on('laptop', `${backup} --every 1d --keep 1 --exclude photos/data/thumbs/; ${backup}`);
  expect(Number.parseInt(await on('a', 'du -sm /srv/films/backup'), 10)).toBeLessThan(3);
  const [password] = /(?:\w{8}-){7}\w{8}/.exec(await on('laptop', 'cat .config/robonet/recovery-*.key'));
  const restic = `RESTIC_PASSWORD=${password} restic --no-lock -r /srv/films/backup/restic/host-paths`;
  expect(await on('a', `${restic} restore latest --target out; cat out/films/film; ls out/films/backup`)).toMatch(
    /film\nbackup.json$/,
  );

  for (const source of ['earlier --generation 1', '/srv/films/backup']) {
    await on('a', `${live}; echo two >note`);
    await on('laptop', `robonet backup restore --volume photos --yes --from ${source}`);
    expect(await eventually(lan.host('a'), `${live}; cat note`)).toBe('one');
  }
}, 600_000);
