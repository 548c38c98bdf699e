import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bannerIn, osOfBanner } from './banner.ts';
import { makerOf } from './maker.ts';
import { SightingMerge } from './merge.ts';
import type { Sighting } from './sighting.ts';
import { addressOfReverse, reverseName, subnetsOf } from './subnets.ts';

const merged = (sightings: readonly Sighting[], ownMeshTag: string | null = null) => {
  const merge = new SightingMerge({ ownMeshTag, ownAddresses: ['10.0.0.1'] });
  sightings.forEach((sighting) => merge.absorb(sighting));
  return merge.rows();
};
const agentOf = (state: 'member' | 'lobby' | 'unjoined', meshTag: string | null) => ({
  meshTag,
  state,
  name: 'kitchen',
  fingerprint: 'AAAA-BBBB-CCCC-DDDD',
  protocolVersion: 1,
  agentVersion: '0.1.0',
  pending: null,
});
const service = (address: string, state: 'member' | 'lobby' | 'unjoined', tag: string | null): Sighting => ({
  kind: 'service',
  address,
  type: '_robonet._tcp',
  host: 'robonet-x.local',
  port: 7411,
  agent: agentOf(state, tag),
});
const banner = 'SSH-2.0-OpenSSH_9.2p1 Debian-2+deb12u3';

describe('merging sightings', () => {
  const pi: readonly Sighting[] = [
    { kind: 'neighbour', address: '10.0.0.5', mac: 'DC:A6:32:01:02:03' },
    { kind: 'name', address: '10.0.0.5', name: 'kitchen.local' },
    { kind: 'ssh', address: '10.0.0.5', banner },
    { kind: 'heard', address: '10.0.0.5' },
    { kind: 'neighbour', address: '10.0.0.9', mac: 'dc:a6:32:01:02:03' },
    { kind: 'no-ssh', address: '10.0.0.7', why: 'refused' },
  ];

  it('makes one row per machine whatever the order of its sightings', async () => {
    const rows = merged(pi);
    expect(rows).toHaveLength(2);
    expect(rows[0]).toMatchObject({
      address: '10.0.0.5',
      addresses: ['10.0.0.5', '10.0.0.9'],
      standing: 'candidate',
      name: 'kitchen',
      maker: 'Raspberry Pi',
      os: 'Debian 12 (bookworm)',
    });
    expect(rows[1]).toMatchObject({
      address: '10.0.0.7',
      standing: 'unreachable',
      because: 'no SSH server on port 22',
    });
    await fc.assert(
      fc.property(fc.shuffledSubarray([...pi], { minLength: pi.length }), (shuffled) => {
        expect(merged(shuffled)).toEqual(rows);
      }),
    );
  });

  it('is the same when told everything twice, and says so', () => {
    const merge = new SightingMerge({ ownMeshTag: null, ownAddresses: [] });
    expect(pi.map((sighting) => merge.absorb(sighting))).toEqual([true, true, true, false, true, true]);
    expect(pi.some((sighting) => merge.absorb(sighting))).toBe(false);
  });

  it.each([
    ['member', service('10.0.0.5', 'member', 'a'.repeat(16)), 'member'],
    ['foreign mesh', service('10.0.0.5', 'member', 'b'.repeat(16)), 'foreign'],
    ['pending', service('10.0.0.5', 'lobby', 'a'.repeat(16)), 'pending'],
    ['unreachable without SSH', service('10.0.0.5', 'unjoined', null), 'unreachable'],
  ] as const)('tells %s', (_name, sighting, standing) => {
    expect(merged([sighting], 'a'.repeat(16))[0]?.standing).toBe(standing);
  });

  it('a board that waits is pending with its reason, machine and phrase, whatever else it answers', () => {
    const mac = 'dc:a6:32:01:02:03';
    const pending = {
      reason: 'seed error, line 7: a tab',
      model: 'Raspberry Pi 4 Model B',
      memoryMebibytes: 4_096,
      mac,
    };
    const sighting = {
      ...service('10.0.0.5', 'unjoined', null),
      agent: { ...agentOf('unjoined', null), pending },
    } as Sighting;
    const [row] = merged([sighting, { kind: 'ssh', address: '10.0.0.5', banner }]);
    expect(row).toMatchObject({ standing: 'pending', mac });
    expect(row?.because).toBe(
      `seed error, line 7: a tab; Raspberry Pi 4 Model B, 4 GiB, ${mac}, its screen shows AAAA-BBBB-CCCC-DDDD`,
    );
  });

  it('keeps four boards of one name apart, lists not itself, and shows no hostile name', () => {
    const same = [2, 3, 4, 5].map((last): Sighting => ({
      kind: 'name',
      address: `10.0.0.${last}`,
      name: 'raspberrypi.local',
    }));
    expect(merged(same)).toHaveLength(4);
    expect(merged([{ kind: 'heard', address: '10.0.0.1' }])).toEqual([]);
    expect(merged([{ kind: 'name', address: '10.0.0.2', name: '$(reboot).local' }])[0]?.name).toBeNull();
  });

  it('follows an announced SSH port', () => {
    const merge = new SightingMerge({ ownMeshTag: null, ownAddresses: [] });
    merge.absorb({ kind: 'no-ssh', address: '10.0.0.5', why: 'refused' });
    expect(merge.sshPortToLook('10.0.0.5')).toBeNull();
    merge.absorb({ kind: 'service', address: '10.0.0.5', type: '_ssh._tcp', host: null, port: 2222, agent: null });
    expect(merge.sshPortToLook('10.0.0.5')).toBe(2222);
  });
});

describe('the sources', () => {
  it('read banners and makers', () => {
    expect(bannerIn(`welcome\r\n${banner}\r\n`)).toBe(banner);
    expect(bannerIn('HTTP/1.1 400 Bad Request\r\n')).toBeNull();
    expect(bannerIn('SSH-2.0-\u001b[2Jx\r\n')).toBeNull();
    expect(
      ['SSH-2.0-OpenSSH_7.9p1 Raspbian-10+deb10u2', 'SSH-2.0-OpenSSH_9.6p1 Ubuntu-3ubuntu13', 'SSH-2.0-x'].map(
        osOfBanner,
      ),
    ).toEqual(['Raspbian 10 (buster)', 'Ubuntu', null]);
    expect(
      ['b8:27:eb', 'dc:a6:32', 'e4:5f:01', '28:cd:c1', 'd8:3a:dd', '2c:cf:67'].map((prefix) =>
        makerOf(`${prefix}:00:00:01`),
      ),
    ).toEqual(Array(6).fill('Raspberry Pi'));
  });

  it('look only through small private networks', () => {
    const verdict = (address: string, prefix: number) => ({
      name: 'eth0',
      used: true,
      reason: null,
      text: '',
      mac: null,
      ipv4: [{ address, prefix }],
    });
    expect(subnetsOf([verdict('192.168.1.20', 24)]).subnets[0]).toMatchObject({
      text: '192.168.1.0/24',
      hosts: expect.objectContaining({ length: 253 }),
    });
    expect(subnetsOf([verdict('10.1.2.3', 22)]).subnets[0]?.hosts).toHaveLength(1021);
    expect(subnetsOf([verdict('10.1.2.3', 16)])).toEqual({
      subnets: [],
      skipped: [expect.stringContaining('larger than /22')],
    });
    expect(subnetsOf([verdict('8.8.8.8', 24)]).skipped).toEqual([expect.stringContaining('not a private network')]);
    expect(addressOfReverse(reverseName('192.168.1.20'))).toBe('192.168.1.20');
  });
});

it('a maker with a part of a prefix does not get its neighbours', () => {
  for (const mac of ['98:FE:54:00:00:01', 'f0:40:af:90:00:01', '8c:1f:64:34:a0:01'])
    expect(makerOf(mac)).toBe('Raspberry Pi');
  for (const mac of ['f0:40:af:80:00:01', '8c:1f:64:34:b0:01']) expect(makerOf(mac)).toBeNull();
});
