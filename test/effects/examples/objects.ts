import { randomBytes } from 'node:crypto';
import { example, type Examples } from '../example.ts';

const letter = { name: 'letter' };

/** An object with two versions. */
async function draft(scene) {
  const name = scene.fresh('draft');
  for (const text of ['first', 'second']) await scene.run('objects.put', { name }, [text]);
  return { name };
}

const newUpload = () => ({ name: 'large', upload: randomBytes(16).toString('hex') });

async function begun(scene) {
  const upload = newUpload();
  await scene.run('objects.upload-begin', { ...upload, metadata: {} });
  return upload;
}

async function uploaded(scene) {
  const upload = await begun(scene);
  const { etag } = await scene.run('objects.upload-part', { ...upload, number: 1 }, ['part']);
  return { ...upload, parts: [{ number: 1, etag }] };
}

const keyId = async (scene) => (await scene.inside('a', 'objects', ({ store }) => store.get('trusted/key'))).value;

export const api: Examples = {
  'objects.put': example(draft, { body: ['spoilt'] }),
  'objects.attributes': async (scene) => ({ versions: [(await scene.run('objects.stat', letter)).version] }),
  'objects.get': letter,
  'objects.stat': letter,
  'objects.list': {},
  'objects.where': letter,
  'objects.remove': async (scene) => ({ ...(await draft(scene)), purge: true }),
  'objects.purged': {},
  'objects.free': async (scene) => ({ what: 'old-versions', ...(await draft(scene)) }),
  'objects.retention': {},
  'objects.set-retention': { folder: 'photos', keepMs: 0 },
  'objects.revert-node': (scene) => scene.changesOfA(() => draft(scene)),
  'objects.dependants': (scene) => ({ node: scene.aid('c') }),
  'objects.disk': {},
  'objects.plan-move': { path: null },
  'objects.rebuild': { node: 'a' },
  'objects.watch': example({}, { isEndless: true }),
  'objects.versions': letter,
  'objects.restore': draft,
  'objects.conflicts': {},
  'objects.status': {},
  'objects.scrub': {},
  'objects.upload-begin': () => ({ ...newUpload(), metadata: {} }),
  'objects.upload-part': example(async (scene) => ({ ...(await begun(scene)), number: 1 }), { body: ['part'] }),
  'objects.upload-complete': uploaded,
  'objects.upload-abort': begun,
  'objects.key': {},
  'objects.data-keys': {},
  'objects.import-key': async (scene) => ({ secret: await scene.run('objects.key') }),
};

export const peer: Examples = {
  'objects.changes': { epoch: '', after: 0 },
  'objects.share-key': async (scene) => ({ id: await keyId(scene) }),
  'objects.join': {},
  'objects.rebuild-here': { acceptLoss: false, dryRun: false },
  'objects.read': example({}, { body: [] }),
  'objects.write': example({}, { body: [] }),
  'objects.scrub-node': {},
};
