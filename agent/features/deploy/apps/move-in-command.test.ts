import { expect, test } from 'vitest';
import { requireUnused } from './move-in-command.ts';

test.each([
  [[{ name: 'shop' }], [], 'in the mesh already'],
  [[{ name: 'shop', isMovingIn: true }], [{ service: 'shop' }], 'has volumes of shop'],
  [[], [{ service: 'shop' }], 'has volumes of shop'],
])("Docker's data never replaces the mesh's", async (services, volumes, text) => {
  const client = { call: (method) => (method === 'services.list' ? services : { volumes }) };
  await expect(requireUnused(client, 'shop')).rejects.toThrow(text);
  await requireUnused(client, 'wiki');
});
