/** What a stranger at an open door can make a gateway do. */
import { expect, test } from 'vitest';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { createRng } from '#core/random/random.ts';
import { FEDERATION_LIMITS as LIMITS } from '#mesh/federation/limits.ts';
import {
  type SiteKeys,
  type SiteKeysEvent,
  signSiteKeys,
  takeSiteKeys,
  writeSiteKeys,
} from '#mesh/federation/site-keys.ts';
import { NO_SITES } from '#mesh/federation/sites.ts';
import { TRUST_PROFILES } from '#mesh/trust/profiles.ts';
import { crypto } from '#test/kit/identities.ts';
import { BorderCore } from './core.ts';
import { SiteConnection } from './site-connection.ts';
import { Authenticator } from './authenticator.ts';
import { encodeMeeting } from './messages.ts';

const bytes = (count: number, value: number): Uint8Array => new Uint8Array(count).fill(value);
const now = { mono: 0, wall: 0 };

/** The longest history that a mesh can have, signed by all who spoke for it. */
function longHistory(): readonly SiteKeysEvent[] {
  const keys = Array.from({ length: LIMITS.siteKeysMax }, (_, at) => crypto.signKey(bytes(32, at + 1)));
  const events: SiteKeysEvent[] = [];
  let seats: SiteKeys | null = null;
  for (let count = 0; count <= LIMITS.siteKeyChangesMax; count += 1) {
    const body = writeSiteKeys(
      seats,
      keys.map(({ publicKey }) => publicKey),
      bytes(16, count),
    );
    const event = { body, words: keys.map((key, seat) => ({ seat, sig: signSiteKeys(crypto, key, body) })) };
    events.push(event);
    seats = takeSiteKeys(crypto, seats, event) ?? null;
  }
  return events;
}

test('F-3: who is not known here has little looked at, once for each connection', () => {
  let verified = 0;
  const counting: CryptoPort = {
    ...crypto,
    sha256: (...parts) => crypto.sha256(...parts),
    verify: (...parts) => {
      verified += 1;
      return crypto.verify(...parts);
    },
  };
  const core = new BorderCore(
    { crypto: counting, entropy: (count) => bytes(count, 0), rng: createRng('door'), handshakesPerSecond: 1 },
    now,
  );
  const own = { site: bytes(32, 9), number: 0, threshold: 1, keys: [bytes(32, 9)], digest: bytes(32, 9) };
  const summary = { cores: 0, memoryBytes: 0, storageBytes: 0, gpus: 0, skills: [] };
  core.home = { name: 'home', sites: { ...NO_SITES, seats: own }, summary, profile: TRUST_PROFILES.lab };
  const said: string[] = [];
  const session = {
    initiator: false,
    remote: { host: '192.0.2.1', port: 1 },
    send: ({ code }: { code: string }) => said.push(code),
    refuse: () => said.push('closed'),
  };
  const newLine = (): SiteConnection =>
    new SiteConnection(session as unknown as SiteConnection['session'], null, bytes(32, 0), 0); // as much of one as a meeting uses
  const line = newLine();
  const meetings = new Authenticator(core, bytes(32, 8), () => undefined);
  const body = encodeMeeting({
    wanted: own.site,
    siteKeyLog: longHistory(),
    challenge: bytes(32, 1),
    name: 'stranger',
  });
  meetings.onMeet(line, 1, body);
  meetings.onMeet(line, 2, body);
  expect(said).toEqual(['unknown-site', 'closed']);
  expect(verified).toBeLessThanOrEqual(LIMITS.siteKeysMax);
  expect(meetings.applicants.size).toBe(1);
  // Who claims to be ever other meshes is listed, and does not fill the diary.
  const key = crypto.signKey(bytes(32, 99));
  for (let count = 0; count < 5; count += 1) {
    const first = writeSiteKeys(null, [key.publicKey], bytes(16, count));
    const siteKeyLog = [{ body: first, words: [{ seat: 0, sig: signSiteKeys(crypto, key, first) }] }];
    meetings.onMeet(
      newLine(),
      1,
      encodeMeeting({ wanted: own.site, siteKeyLog, challenge: bytes(32, 1), name: 'many' }),
    );
  }
  expect([meetings.applicants.size, core.out.events.length]).toEqual([6, 1]);
});
