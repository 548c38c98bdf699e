import { example, type Examples, onApps } from '../example.ts';

const newName = (scene) => ({ name: scene.fresh('printer'), port: 9001, on: [] });

async function added(scene) {
  const input = newName(scene);
  await scene.run('ingress.add', input);
  return { name: input.name };
}

export const api: Examples = {
  'ingress.list': {},
  'ingress.add': newName,
  'ingress.remove': added,
  'ingress.https': {},
  'ingress.set-https': { domain: null },
  'ingress.dependants': (scene) => ({ node: scene.aid('a') }),
  'ingress.certificate': { name: 'vault' },
};

export const peer: Examples = {
  'ingress.connect': example({ name: 'vault', port: 22 }, { body: [], fails: /is not published/ }),
  'ingress.drain': onApps((_scene, app) => ({ service: app })),
  'ingress.reserve': { address: '10.77.0.200', claim: 'claim', release: false },
  'ingress.lease': { address: '10.77.0.200', claim: 'claim', release: false },
  'ingress.probe': { ports: [{ port: 8080, protocol: 'tcp' }], hasHttp: false, service: null },
  'ingress.key': { kind: 'local', fingerprint: '' },
  'ingress.authority': example({ name: 'vault' }, { fails: /https-vault/ }),
};
