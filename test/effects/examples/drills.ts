import { example, type Examples } from '../example.ts';

export const api: Examples = {
  'drills.plan': { fault: 'slow-disk', node: 'c' },
  'drills.report': {},
};

export const peer: Examples = {
  'drills.accepts': example({ node: 'unknown' }),
  'drills.observe': example({ id: '0'.repeat(32), fault: 'slow-disk' }, { isLast: true }),
};
