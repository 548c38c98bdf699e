import { gzipSync } from 'node:zlib';
import { example, type Examples } from '../example.ts';

/** The role needs the SSH library, which does not run in the simulator. `colonize/role.test.ts` checks these rights. */
const ROLE_IS_OFF = { fails: /no node is set up to confirm new machines/ };

export const api: Examples = {
  'onboarding.role': {},
  'onboarding.set-role': { role: null },
  'onboarding.key-line': example({}, ROLE_IS_OFF),
  'onboarding.confirm': example({ hostKey: `SHA256:${'A'.repeat(43)}` }, ROLE_IS_OFF),
  'onboarding.install': { mac: '3c:d9:2b:00:00:01', disk: null },
  'onboarding.add-agent': example({ arch: 'x64' }, { body: [gzipSync('agent')] }),
  report: { about: 'card', text: 'it did not boot' },
  blink: { node: 'a' },
};

export const peer: Examples = {
  'onboarding.activity': {},
  'onboarding.key': {},
  'onboarding.own-key-line': example({}, ROLE_IS_OFF),
  'onboarding.agent': example({ arch: 'x64' }, { from: 'c', to: 'b' }),
};
