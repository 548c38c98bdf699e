import { expect, test } from 'vitest';
import { isolationOf, neighboursOf } from '../public/networks.ts';
import { withKeptNetworks, withNetworksAfterRenaming } from './kept-networks.ts';

const guestOn = (network) => ({ name: 'blog', spec: { containers: { web: { networks: [network] } } } });
const reaches = (guest, name, containers) => neighboursOf(guest, [{ name, spec: { containers } }]).length === 1;

test('a renamed app stays on the default network that another has joined, through deployments and a second renaming', () => {
  const guest = guestOn('my_db_default');
  const renamed = withNetworksAfterRenaming('my-db', 'store', { db: {}, tool: { network: 'host' } }, [guest]);
  expect([reaches(guest, 'store', renamed), renamed.tool]).toEqual([true, { network: 'host' }]);
  const deployed = withKeptNetworks('store', { db: {} }, renamed, [guest]);
  expect(deployed.db).toEqual(renamed.db);
  const again = withNetworksAfterRenaming('store', 'vault', deployed, [guest]);
  expect(reaches(guest, 'vault', withKeptNetworks('vault', { db: {} }, again, [guest]))).toBe(true);
});

test('only the containers of a joined network stay on it, and an internal network stays internal', () => {
  const guest = guestOn('db_back');
  const file = (name) => ({
    db: { networks: [`${name}_back`], internalNetworks: [`${name}_back`] },
    admin: { networks: [`${name}_front`] },
  });
  const renamed = withNetworksAfterRenaming('db', 'store', file('db'), [guest]);
  const containers = withKeptNetworks('store', file('store'), renamed, [guest]);
  expect([containers.db.networks, containers.admin]).toEqual([['store_back', 'db_back'], file('store').admin]);
  expect(isolationOf({ name: 'store', spec: { containers } }, []).internal).toEqual(['db']);
});

test('a network that no other app is on is not kept', () => {
  const guest = guestOn('db_default');
  expect(withNetworksAfterRenaming('db', 'store', { db: {} }, [])).toEqual({ db: {} });
  const renamed = withNetworksAfterRenaming('db', 'store', { db: {} }, [guest]);
  expect(withKeptNetworks('store', { db: {} }, renamed, [])).toEqual({ db: {} });
});

test('an app leaves a network of another project that its file no longer names', () => {
  const present = { web: { networks: ['shop_default', 'db_default'] } };
  expect(withKeptNetworks('shop', { web: {} }, present, [guestOn('db_default')])).toEqual({ web: {} });
});
