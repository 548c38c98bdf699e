import { hash } from 'node:crypto';
import { example, type Examples } from '../example.ts';
import { PUBLIC_FILE } from '../scene.ts';

const path = PUBLIC_FILE;
const onA = { node: 'a', path };
const version = async (scene) => (await scene.run('files.stat', onA)).version;
const text = 'new file';
const upload = { digest: hash('sha256', text), size: text.length, offset: 0 };

export const api: Examples = {
  'files.list': onA,
  'files.stat': onA,
  'files.download': async (scene) => ({ ...onA, version: await version(scene) }),
  'files.upload': example({ node: 'a', ...upload }, { body: [text] }),
  'file-read': [example(onA), example({ node: 'a', path: '/var/lib/robonet/identity' }, { fails: /not world-/ })],
  'file-digest': onA,
  'file-bring': { node: 'a', ...upload, data: btoa(text) },
};

export const peer: Examples = {
  'files.list': { path, recursive: false },
  'files.download': async (scene) => ({ path, offset: 0, version: await version(scene) }),
  'files.upload': example(upload, { body: [text] }),
};
