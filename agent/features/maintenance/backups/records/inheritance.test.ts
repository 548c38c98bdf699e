import { expect, test } from 'vitest';
import { requestRecoveryKey } from './inheritance.ts';

test('a new key of the backups is not sealed with a key that a removed node has', async () => {
  const objects = { activeKey: () => 'known', isExposed: (id) => id === 'known', deriveSecret: () => Buffer.alloc(32) };
  const store = { at: () => ({ local: new Map() }), requestApproval: () => ({ request: 'id' }) };
  const request = requestRecoveryKey({ use: () => objects, store }, { key: 'public', backupKey: 'ab'.repeat(32) });
  await expect(request).rejects.toThrow('could still read a new key');
});
