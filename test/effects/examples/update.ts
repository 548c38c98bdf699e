import { example, type Examples } from '../example.ts';

const release = { digest: '0'.repeat(128), offset: 0 };
const NO_RELEASE = { fails: /release/ };

export const api: Examples = {
  'update.download': example({ node: 'a', ...release }, NO_RELEASE),
  'push-agent': { nodes: ['c'], release: { version: '9.0.0', build: 'none' } },
  'update.status': {},
  'update.start': example({ source: { file: 'robonet-releases/robonet-update.tar' } }, NO_RELEASE),
  'update.cancel': {},
  'update.follow': example(
    { url: 'http://127.0.0.1:1/' },
    { after: (scene) => scene.run('update.follow', { isOff: true }) },
  ),
  'update.finalize': {},
  releases: { arch: 'arm64' },
  'release-read': example({ node: 'a', ...release }, NO_RELEASE),
};

export const peer: Examples = {
  'update.download': example(release, NO_RELEASE),
  'update.install-here': example({ rollout: 'none' }, { fails: /no approved rollout/ }),
};
