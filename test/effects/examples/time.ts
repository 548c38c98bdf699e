import { example, type Examples } from '../example.ts';

export const api: Examples = {
  'time.list': {},
  'time.set': example(() => ({ time: Date.now() }), { fails: /gets its time from a time server/ }),
};

export const peer: Examples = {
  'time.read': {},
  'time.set-here': async (scene) => {
    const { aid, clock } = (await scene.run('time.list')).find(({ node }) => node === 'a');
    return { node: aid, boot: clock.boot, bootedAt: Math.round(clock.wall - clock.uptimeMs) + 100 };
  },
};
