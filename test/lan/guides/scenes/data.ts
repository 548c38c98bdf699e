/** The guides to stored data, disks and backups. */
import { s3Server } from '../../stage/backup-site.ts';
import { UsbDisk } from '../../stage/usb-disk.ts';
import { READERS_NODE } from '../default-mesh.ts';
import {
  bootAgain,
  createRecoveryKey,
  cutPower,
  deployApp,
  installProgram,
  RECOVERY_KEY,
  SCHEDULE_BACKUP,
} from '../preconditions.ts';
import type { Reader } from '../reader.ts';
import type { Scenes } from '../scene.ts';

const BUCKET = 's3://bucket/home';
const DISK_MEGABYTES = 4_096;
const disks = new WeakMap<Reader, UsbDisk>();

async function plugInDisk(reader: Reader, name: string): Promise<void> {
  const disk = await UsbDisk.make(reader.host('attic'), name, DISK_MEGABYTES);
  reader.cleanUp.defer(() => disk.close());
  disks.set(reader, disk);
}

async function startS3(reader: Reader): Promise<void> {
  const laptop = reader.host('laptop');
  await reader.root('laptop', 'mkdir -p /srv/s3/bucket');
  const words = ['serve', 's3', laptop.path('/srv/s3'), '--addr', `${laptop.address}:9000`, '--auth-key', 'key,secret'];
  const { child } = laptop.startOnNetwork([s3Server(), ...words], { timeoutMs: 1_800_000 });
  reader.cleanUp.defer(() => void child.kill());
  await reader.write(
    's3.env',
    `AWS_ACCESS_KEY_ID=key\nAWS_SECRET_ACCESS_KEY=secret\nAWS_ENDPOINT_URL=http://${laptop.address}:9000\n`,
  );
}

/** The admin restores an app over a line so slow that the restore is still running when the next command starts. */
async function startSlowRestore(reader: Reader): Promise<void> {
  await reader.admin(`robonet app exec photos web -- sh -c 'head -c 2000000 /dev/urandom >/data/film.mp4'`);
  await reader.admin(`robonet backup run ${BUCKET}`);
  const restore = `robonet backup restore photos --as photos-copy --from ${BUCKET} --bandwidth 100K --yes`;
  await reader.background(restore, reader.host('laptop'));
  await reader.until('robonet backup restore --resume --dry-run');
}

const ON_A_NODE = { on: READERS_NODE };

export const data: Scenes = {
  backups: {
    files: { 'documents/tax.txt': 'paid' },
    // The mesh is minutes old.
    placeholders: { '--as-of 7d': '--as-of 1s', '--as-of 14d': '--as-of 1s', '/media/usb/recovery.key': RECOVERY_KEY },
    async prepare(reader) {
      await startS3(reader);
      await deployApp(reader, 'notes');
      await deployApp(reader, 'photos', { volume: 'library', port: 8081 });
      await reader.run(
        `robonet app exec photos web -- sh -c 'mkdir /data/2025; echo sand >/data/2025/beach.jpg'`,
        'robonet store put documents',
      );
    },
    examples: {
      '--at 03:00': { before: createRecoveryKey },
      // As the guide says, only a restore with an admin's key runs on a node.
      '--resume': { on: 'laptop', before: startSlowRestore },
      '--cancel': { on: 'laptop' },
      'backup drill': { prints: /notes: ok: healthy on/ },
      'backup get': { after: (reader) => reader.run('grep sand beach.jpg') },
      '--from /mnt/usb/backup': { testedBy: 'test/lan/whole-restore.test.ts' },
    },
  },

  'debian-release': {
    async prepare(reader) {
      await deployApp(reader, 'notes');
      await createRecoveryKey(reader);
      await reader.run(SCHEDULE_BACKUP);
      await reader.run(`cp ${RECOVERY_KEY} recovery.key`);
    },
    examples: { shutdown: { after: (reader) => bootAgain(reader, 'attic') } },
  },

  disks: {
    placeholders: { '/dev/sda': (reader) => disks.get(reader)!.device },
    prepare: (reader) => plugInDisk(reader, 'first'),
    examples: {
      '--replace': {
        async before(reader) {
          await disks.get(reader)!.unplug();
          await plugInDisk(reader, 'second');
        },
      },
    },
  },

  kv: {
    placeholders: {
      '--if-revision 1': (reader) => `--if-revision ${reader.lastSeen(/set garden\/pump at revision (\d+)/)}`,
      '--if-revision 4': (reader) => `--if-revision ${reader.lastSeen(/set locks\/backup at revision (\d+)/)}`,
      '--after 2': (reader) => `--after ${reader.lastSeen(/set garden\/valve at revision (\d+)/)}`,
    },
    examples: { 'kv watch': { prints: /put garden\/pump off\n\d+ delete garden\/pump\n\d+ delete garden\/valve/ } },
  },

  storage: {
    files: { 'report.pdf': 'x'.repeat(70_000), 'photos/cat.jpg': 'cat', 'photos/2024/grüße & co': '' },
    async prepare(reader) {
      await reader.write('photos/cat.jpg', 'cat', reader.host(READERS_NODE));
      await reader.write('photos/2024/grüße & co', '', reader.host(READERS_NODE));
      await reader.type('export RESTIC_PASSWORD=secret', ON_A_NODE);
    },
    examples: {
      'store s3$': ON_A_NODE,
      'store s3 --env': ON_A_NODE,
      'restic -r': ON_A_NODE,
      'store put report.pdf': { prints: /stored docs\/report\.pdf \(68\.4 KiB\), 3 copies/ },
      'copy-of-photos': { after: (reader) => reader.run('diff -r photos copy-of-photos') },
      'rclone copy': {
        ...ON_A_NODE,
        after: (reader) => reader.run('robonet store get albums albums', 'diff -r photos albums'),
      },
      'results/size.txt': { prints: /70000/ },
    },
  },

  volumes: {
    placeholders: {
      '--at 2h': '--at 1s',
      '/var/lib/docker/volumes/notes/_data': '/home/admin/imported',
    },
    files: { 'imported/notes.db': 'imported' },
    prepare: (reader) =>
      installProgram(reader, 'notes-server', 'mkdir -p data/pages; echo home >data/pages/home.md; exec sleep 900'),
    examples: {
      'prune wiki/data --file': {
        async before(reader) {
          await deployApp(reader, 'wiki');
          await reader.run('robonet app exec wiki -- touch /data/debug.log', 'robonet app stop wiki');
        },
      },
      'volume recover': { testedBy: 'test/lan/disk-life.test.ts' },
      'take-over': {
        // With three nodes, only a service without automatic failover waits for this command.
        async before(reader) {
          await reader.admin('robonet service run db --volume data --failover manual -- sleep 900');
          await reader.until('robonet volume move db --to attic');
          await cutPower(reader, 'attic');
          await reader.until('robonet node take-over attic --dry-run');
        },
        async after(reader) {
          await reader.until('robonet service list db --check');
          await reader.host('attic').powerOn();
          await reader.until('robonet run --on attic -- true');
        },
      },
      'volume import': { before: (reader) => reader.run('robonet service stop notes') },
    },
  },
};
