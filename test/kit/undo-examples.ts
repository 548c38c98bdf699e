/** The calls with which a member without a key changes what an undo must revert. The member is `b`, and `a` the only voter. */
import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';

export const blobs = new Map<string, Buffer>();
function imageOf(content: string): string {
  const add = (text: string | Uint8Array) => {
    const bytes = Buffer.from(text);
    blobs.set(digestOf(bytes), bytes);
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const config = add(JSON.stringify({ os: 'linux', architecture: process.arch }));
  return add(plainManifest({ config, layers: [add(content)] })).digest;
}
export const IMAGES = { own: imageOf('own'), spare: imageOf('spare'), foreign: imageOf('foreign') };

/** What earlier calls returned, by method, and what the test has set up. */
type Known = Record<string, Record<string, unknown>>;
export type Call = readonly [method: string, input: object | ((known: Known) => object), body?: string];

const image = 'localhost/web:1';
const service = (program: string) => ({ name: 'web', spec: { command: [program], replicas: 0 } });
const workflow = (sleep: number) => ({ definition: { name: 'nightly', steps: { wait: { sleep } } } });
const rules = (source: string) => ({
  settings: { rules: [], disabled: [], receivers: [], repeatMs: 3_600_000, source },
});
const compose = (comment: string) => `# ${comment}\nservices: {web: {image: "${image}"}}\nx-robonet: {replicas: 0}\n`;
const app = (comment: string) => ({
  name: 'wiki',
  target: { kind: 'compose', source: { files: { 'compose.yaml': compose(comment) } } },
});
const catalogue = (folder: string): Call => [
  'catalog.add',
  { source: '/store', name: 'store' },
  `${JSON.stringify({ folder, text: `services: {web: {image: "${image}"}}\nx-casaos: {title: {en_US: ${folder}}}` })}\n`,
];
export const schedule = (minutes: number) => ({
  sentence: `every ${minutes} minutes`,
  steps: [
    { kind: 'schedule', timing: { kind: 'interval', minutes } },
    { kind: 'query', needs: [], on: [] },
    { kind: 'scatter', questions: ['temperature'] },
    { kind: 'gather' },
    { kind: 'synthesize', as: 'table' },
  ],
});
const workers = (seconds: string) => ({ pool: 'jobs', workers: { command: ['sleep', seconds], on: ['a'] } });
const backup = { path: '/mnt/usb', computer: 'laptop' };
const upload = { name: 'large', upload: '0'.repeat(32) };
const listen = { host: '127.0.0.1', port: 0 };
const deleteAll = { id: 'all', isEnabled: true, prefix: '', tags: [], days: 1 };

/** The owner's calls. */
export const SET_UP: readonly Call[] = [
  ['invite', { label: 'own' }],
  ['kv.put', { key: 'door', value: 'shut' }],
  ['objects.put', { name: 'photo' }, 'first'],
  ['objects.put', { name: 'photo' }, 'second'],
  ['s3.enable', { listen }],
  ['s3.add-key', { name: 'camera' }],
  ['images.tag', { image, digest: IMAGES.own }],
  ['images.tag', { image: 'localhost/spare:1', digest: IMAGES.spare }],
  ['alerts.apply', rules('first')],
  ['alerts.apply', rules('second')],
  ['alerts.silence', { forMs: 3_600_000 }],
  ['services.apply', service('first')],
  ['services.apply', service('second')],
  ['services.deploy', app('own')],
  catalogue('Wiki'),
  ['pools.deploy', workers('600')],
  ['workflows.apply', workflow(1)],
  ['workflows.apply', workflow(2)],
  ['schedule-add', schedule(600)],
  ['backups.record', backup],
  ['objects.upload-begin', { ...upload, metadata: {} }],
  ['objects.upload-part', { ...upload, number: 1 }, 'part'],
];

/** Each must change the mesh, and one undo must revert them all. */
export const UNDONE: readonly Call[] = [
  ['kv.put', { key: 'door', value: 'open' }],
  ['kv.delete', { key: 'door' }],
  ['objects.restore', { name: 'photo' }],
  ['objects.put', { name: 'photo' }, 'spoilt'],
  ['objects.remove', { name: 'photo', purge: true }],
  [
    'objects.upload-complete',
    (known) => ({ ...upload, parts: [{ number: 1, etag: known['objects.upload-part']!['etag'] }] }),
  ],
  ['s3.enable', { listen, rotate: true }],
  ['s3.add-key', { name: 'thief' }],
  ['s3.remove-key', { name: 'camera' }],
  ['services.deploy', app('only the source differs')],
  ['images.tag', { image, digest: IMAGES.foreign }],
  ['images.pull', (known) => known['registry']!],
  ['images.prune', { image: 'localhost/spare:1' }],
  ['plugins.install', (known) => known['staged']!],
  ['plugins.rollback', { name: 'greet' }],
  ['plugins.resume', { name: 'greet' }],
  ['plugins.remove', { name: 'greet' }],
  ['alerts.unsilence', (known) => ({ id: known['alerts.silence']!['id'] })],
  ['alerts.silence', { forMs: 7_200_000 }],
  ['alerts.adopt', {}],
  ['alerts.restore', {}],
  ['alerts.apply', rules('theirs')],
  ['ingress.add', { name: 'added', port: 9002, on: [] }],
  ['ingress.remove', { name: 'printer' }],
  ['services.rollback', { name: 'web' }],
  ['services.restart', { name: 'web' }],
  ['services.apply', service('true')],
  ['services.stop', { name: 'web' }],
  catalogue('Miner'),
  ['catalog.remove', { name: 'store' }],
  ['pools.deploy', workers('601')],
  ['pools.undeploy', { pool: 'jobs' }],
  ['workflows.adopt', { name: 'nightly' }],
  ['workflows.restore', { name: 'nightly' }],
  ['workflows.apply', workflow(3)],
  ['workflows.remove', { name: 'nightly' }],
  ['autoupdate.schedule-app', { name: 'wiki', cron: '0 4 29 2 *', minAgeMs: 86_400_000 }],
  ['autoupdate.schedule-nodes', { cron: '0 4 29 2 *' }],
  ['schedule-remove', (known) => ({ schedule: known['schedule-add']!['id'] })],
  ['schedule-add', schedule(700)],
  ['backups.record-drill', { name: 'wiki', ok: true, text: '', target: backup.path }],
  ['backups.record', { ...backup, outcome: { good: { mountPoint: '/mnt', generation: 1, objects: 0, bytes: 0 } } }],
  ['backups.record-damage', { ...backup, text: 'a file is missing' }],
  ['backups.record-restore', { from: backup.path, isSuccessor: true, isFinished: true, missing: [], more: 0 }],
  ['backups.forget', backup],
  ['backups.restore-bucket', { name: 'photos', settings: { expiry: [deleteAll] } }],
  ['voice.configure', { user: 'kim', changes: { rate: 150 } }],
  ['invite', { label: 'theirs' }],
];

/** The member reverts the owner's changes, which an undo must revert in turn. */
export const REVERTS: readonly Call[] = [
  ...['kv', 'objects', 'alerts', 'services', 'workflows'].map((feature): Call => [
    `${feature}.revert-node`,
    (known) => ({ node: known['owner']!['aid'], since: 0 }),
  ]),
  ['kv.undo', { operator: 'kim', sinceMs: 3_600_000 }],
  ['sentinel.undo', { node: 'a', sinceMs: 3_600_000 }],
];

/** The methods that need containers, btrfs, a loss or more nodes, by the test that calls them. */
export const TRIED_ELSEWHERE: Readonly<Record<string, string>> = {
  'test/lan/undo.test.ts': 'volumes.move volumes.restore volumes.import services.scale services.exec',
  'test/indirect-rights.test.ts': 'volumes.import-all backups.restore-app',
  'test/sim/agents/scenarios/fleet.ts': 'services.set-on-node',
  'test/sim/agents/scenarios/owner-page.ts': 'services.run-schedule',
  'test/undo-admissions.test.ts': 'approve access.verify',
  'test/undo-dismissals.test.ts': 'volumes.dismiss services.dismiss schedule-dismiss alerts.acknowledge',
};
