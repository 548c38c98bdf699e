import { encodePackage } from '#agent/features/work/plugins/package/package.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { pluginFiles } from '#test/kit/plugins.ts';
import { newSigner } from '../callers.ts';
import { example, type Examples } from '../example.ts';

const packageOf = (version) =>
  encodePackage({
    files: new Map(
      Object.entries(pluginFiles('greet', '#!/bin/sh\necho hello', { version })).map(([name, text]) => [
        name,
        Buffer.from(text),
      ]),
    ),
  });

async function staged(scene) {
  const { release, revision } = await scene.run('plugins.stage', { on: ['a'] }, [packageOf(scene.fresh('1.0.'))]);
  return { digest: release.digest, ifRevision: revision, on: ['a'] };
}

async function installed(scene) {
  await scene.run('plugins.install', await staged(scene));
  return { name: 'greet' };
}

async function script(scene) {
  await scene.run('config.change', { edits: [{ key: 'plugins.scripts', text: 'true' }] });
  return { digest: '0'.repeat(64), nodes: 'a', start: 'now' };
}

export const api: Examples = {
  'plugins.dependants': (scene) => ({ node: scene.aid('a') }),
  'plugins.list': {},
  'plugins.manifests': {},
  'plugins.metrics': {},
  'plugins.stage': example({ on: ['a'] }, { body: [packageOf('1.0.0')] }),
  'plugins.install': staged,
  'plugins.rollback': (scene) => installed(scene).then(() => installed(scene)),
  'plugins.resume': installed,
  'plugins.remove': installed,
  'plugins.logs': installed,
  'plugins.authors': {},
  'plugins.set-author': (scene) => ({
    name: scene.fresh('lee'),
    key: formatPublicKey(newSigner().publicKey),
    status: 'pinned',
  }),
  'plugins.allow-script': async (scene) => ({ node: 'a', script: await script(scene) }),
};

export const peer: Examples = {
  'plugins.check': {},
  'plugins.report': { name: 'greet', revision: 0 },
  'plugins.expect-script': script,
  'plugins.package': async (scene) => ({ digest: (await staged(scene)).digest }),
  'plugins.query': example({ name: 'greet' }, { fails: /no plugin on this node has the query/ }),
  'plugins.tail': installed,
};
