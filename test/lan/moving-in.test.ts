/** A project that Docker runs in a private home moves into the mesh. Its folders and its log then hold no surprise. */
import { expect, test, vi } from 'vitest';
import { dockerTree, labPasswords } from './lab/base-tree.ts';
import { eventually, provision, sh } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const COMPOSE = `services:
  web:
    image: localhost/papers:latest
    restart: always
    ports: ['80:8080']
    depends_on: [db]
    volumes: [/anonymous, ./library:/library, ./consume:/consume, '~/films:/films', /tmp/spool:/spool]
  db:
    image: localhost/papers:latest
    command: sh -c 'trap "echo closed >/named/state; exit" TERM; sleep 9999 & wait'
    stop_signal: SIGTERM
    volumes: [named:/named]
volumes: {named: {}}
`;
const FILES = '/anonymous/file /data/file /library/file /films/file';
const MOVE = `echo ${labPasswords.pi} | sudo -SE robonet app up --from-docker`;
/** Lists the files of Docker's volumes, and of the folder that Docker had as ./library. */
const dockerData = (library) =>
  `find /var/lib/docker/volumes/*/ ~pi/papers/${library} -mindepth 1 ! -name state -printf '%P %s %U %m %C@\\n' | sort`;

const root = (script, stdin?) => sh(lan.host('a'), script, stdin);
const pi = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-ec', `exec 2>&1; mkdir -p ~/papers; cd ~/papers; ${script}`], {
      user: 'pi',
      stdin,
      timeoutMs: 500_000,
    })
  ).trim();
const image = (text) => tinyImage({ name: 'localhost/papers:latest', text, config: { Volumes: { '/data': {} } } });
const expectData = async () =>
  expect(await pi(`robonet app exec papers web -- cat ${FILES} /www/index.html | xargs`)).toBe(`${FILES} running`);

const base = await dockerTree();
const lan = useLan(
  () => [
    { name: 'laptop', programs: laptopPrograms() },
    { name: 'a', kind: 'full', base },
  ],
  async () => {
    await provision(lan.host('laptop'), 'home', [lan.host('a')]);
    // Docker would otherwise forward unknown names to public servers.
    await root(`echo nameserver ${lan.host('a').address} >/etc/resolv.conf; usermod -aG docker pi`);
    await root('systemctl start docker; docker load', await image('running'));
    await pi('mkdir library consume; touch library/.marker; cat >compose.yaml', COMPOSE);
    await root(`cd ~pi/papers; export HOME=~pi; docker compose up -d
docker compose exec web sh -c 'for file in ${FILES}; do echo $file >$file; done'
docker compose exec db sh -c 'echo open >/named/state; busybox chown -R 70 /named; chmod 700 /named'`);
    await root('docker load', await image('pulled later'));
  },
);

test('a dry run, a refusal and a failed copy leave it running in Docker', async () => {
  expect(await pi(`${MOVE} --dry-run`)).toContain('copy the volume at /data of web');
  expect(await pi('! robonet app up --from-docker --yes')).toContain('sudo -E');
  expect(await root('! robonet app up ~pi/papers --from-docker --yes')).toContain('differs from the file in /films');
  await root('mkdir /opt/broken; ln -s /bin/false /opt/broken/tar');
  expect(await root('! HOME=~pi PATH=/opt/broken:$PATH robonet app up ~pi/papers --from-docker --yes')).toContain(
    'was not moved',
  );
  expect(await root('docker ps -q | wc -l')).toBe('2');
});

test("one command takes the running image and all volumes, and leaves Docker's data as it was", async () => {
  await root("docker exec papers-db-1 sh -c 'echo open >/named/state'");
  const before = await root(dockerData('library'));
  const printed = await pi(`${MOVE} --yes`);
  await expectData();
  expect(await pi("robonet app exec papers db -- sh -c 'cat /named/state; stat -c %u:%a /named'")).toBe(
    'closed\n70:700',
  );
  expect(await root(dockerData('library.before-robonet'))).toBe(before);
  expect(printed).toContain('consume now shows the files of papers');
  expect(printed).not.toContain('Not found');
  expect(await pi('robonet app up')).toContain('up to date');
  expect(await pi(`! ${MOVE} --yes`)).toContain('in the mesh already');
});

test('a dropped file reaches the app, and clearing a leftover deletes nothing', async () => {
  await pi('echo letter >consume/scan.pdf');
  await root('rm -r ~pi/papers/library.before-robonet');
  expect(await pi('robonet app exec papers web -- cat /consume/scan.pdf')).toBe('letter');
  expect(await pi('robonet status --json || true')).not.toContain('have not reached');
  await expectData();
});

test('after a reboot the log has its last lines, and Docker starts nothing', async () => {
  await pi("robonet app exec papers web -- sh -c 'echo farewell >/proc/1/fd/1'");
  await lan.host('a').reboot();
  await eventually(lan.host('a'), 'sleep 2; robonet app list papers --check');
  expect(await root('journalctl -qa')).not.toContain('farewell');
  const log = await pi('robonet app logs papers web');
  expect(log.match(/farewell/g), log).toEqual(['farewell']);
  expect(await root('docker ps -q')).toBe('');
  await expectData();
});
