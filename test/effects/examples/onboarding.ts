import { gzipSync } from 'node:zlib';
import { example, type Examples } from '../example.ts';

export const api: Examples = {
  'onboarding.role': {},
  'onboarding.set-role': { role: null },
  'onboarding.install': { mac: '3c:d9:2b:00:00:01', disk: null },
  'onboarding.add-agent': example({ arch: 'x64' }, { body: [gzipSync('agent')] }),
  report: { about: 'card', text: 'it did not boot' },
  blink: { node: 'a' },
};

export const peer: Examples = {
  'onboarding.activity': {},
  'onboarding.key': {},
  'onboarding.agent': example({ arch: 'x64' }, { from: 'c', to: 'b' }),
};
