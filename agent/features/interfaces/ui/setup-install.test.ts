import { expect, test, vi } from 'vitest';
import { diskOf } from '#test/kit/pc-disks.ts';
import { setupApplication } from './setup-application.ts';

const USED = diskOf('sda', 'used', { contents: '"<b>" BitLocker' });
const EXTERNAL = diskOf('sdb', 'empty', { kind: 'external' });

test('a used disk is erased only for a claimant who types its name, and the page then takes no other order', async () => {
  const install = vi.fn((disk) => Object.assign(stick, { state: { kind: 'installing', disk } }));
  const stick = { state: { kind: 'idle' }, disks: [USED, EXTERNAL], install };
  const platform = { node: { ownStatus: () => ({ self: {} }) }, use: () => ({ stick: () => stick }) };
  const claim = async ({ code }, act) => (code === 'right' ? act() : Promise.reject(new Error('wrong code')));
  const application = await setupApplication(platform, { claim, obstacle: vi.fn() }, { meshes: () => [] });
  const request = async (init) => (await application.request('/', init, { incoming: { socket: {} } })).text();
  const valid = { install: `sda ${USED.digest}`, erase: 'Sda ', code: 'right' };
  const post = (fields) => request({ method: 'POST', body: new URLSearchParams({ ...valid, ...fields }) });

  expect(await request({})).toMatch(/Model, .*&lt;b&gt;.* BitLocker \(encrypted\).*not built in.*Start a new mesh/s);
  expect(await post({ code: '' })).toContain('wrong code');
  expect(await post({ erase: 'yes' })).toContain('Nothing was erased');
  for (const name of ['sda', 'sdb'])
    expect(await post({ install: `${name} ${EXTERNAL.digest}` })).toContain('has changed');
  expect(install).not.toHaveBeenCalled();
  await post({});
  expect(await post({})).toContain('Installing roboNet');
  expect(install.mock.calls).toEqual([[USED]]);
});
