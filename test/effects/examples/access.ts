import { example, type Examples } from '../example.ts';

export const api: Examples = {
  'access.verify': { node: 'c' },
  'access.allow': example(
    { node: 'b', grants: ['secrets'] },
    { after: (scene) => scene.run('access.allow', { node: 'b', grants: [] }) },
  ),
  'access.policy': { rights: 'admission' },
};
