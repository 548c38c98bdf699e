/**
 * Signs a paired browser in to a node by its signature on that node's challenge. A session token would not do: it is
 * stored with definitions, where every node can read it.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { SESSION_HEADER } from '#agent/api/protocol.ts';
import type { Ingress } from '#agent/features/deploy/ingress/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { bearerOf } from '#agent/platform/http/guards.ts';
import { SESSION_MS } from '#agent/platform/authority/session.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import type { Logins } from './application.ts';
import type { PairingOffer } from './contract.ts';
import { DeviceSession } from './device-session.ts';
import type { Devices } from './devices.ts';
import type { FirstPairing } from './first-pairing.ts';
import { UI_LIMITS } from './limits.ts';
import { type Challenge, loginMessage } from './panels/protocol.ts';

/** The format of a browser's bearer token: `KEY.ISSUED_AT.MAC.SIGNATURE`. `ISSUED_AT.MAC` is the node's challenge. */
const CREDENTIAL = /^(rnop1\.[\w-]{43})\.(\d{1,15})\.([\w-]{43})\.([\w-]{86})$/;

export function deviceLogins(
  platform: Platform,
  devices: Devices,
  firstPairing: FirstPairing,
  ingress: Ingress,
): Logins {
  const { clock, members } = platform;
  const crypto = createNodeCrypto();
  const secret = randomBytes(32);
  const sessions = new Map<string, DeviceSession>();
  const macOf = (issuedAt: string): string => createHmac('sha256', secret).update(issuedAt).digest('base64url');

  const keyOf = (headers: IncomingHttpHeaders): string | undefined => {
    const [, key, issuedAt = '', mac = '', signature = ''] = CREDENTIAL.exec(bearerOf(headers) ?? '') ?? [];
    if (key === undefined || devices.find(key)?.isSignedOut !== false || firstPairing.isReplaced(key)) return undefined;
    const isOwnChallenge = timingSafeEqual(utf8(mac), utf8(macOf(issuedAt)));
    const isFresh = clock.now().mono - Number(issuedAt) < UI_LIMITS.loginMs;
    const message = utf8(loginMessage(`${issuedAt}.${mac}`));
    const isSigned = crypto.verify(parsePublicKey(key), Buffer.from(signature, 'base64url'), message);
    return isOwnChallenge && isFresh && isSigned ? key : undefined;
  };

  return {
    sessionOf(headers) {
      const key = keyOf(headers);
      if (key === undefined) return undefined;
      firstPairing.end();
      const session = sessions.get(key) ?? new DeviceSession(platform, devices, key);
      sessions.set(key, session);
      session.token = headers[SESSION_HEADER]?.toString();
      return session;
    },
    devices: {
      challenge(): Challenge {
        const { mono, wall } = clock.now();
        const issuedAt = String(Math.floor(mono));
        return {
          text: `${issuedAt}.${macOf(issuedAt)}`,
          node: members.self().aid,
          expiresAt: Math.round(wall) + SESSION_MS,
        };
      },
      isPaired: (headers) => keyOf(headers) !== undefined,
      awaitsAdmin: () => firstPairing.code !== undefined,
      otherNodes: () => ingress.pageNodes().slice(0, UI_LIMITS.otherNodesMax),
      recoveryKeys: () => devices.list().flatMap(({ key, isRecoveryCode }) => (isRecoveryCode === true ? key : [])),
      offer: (id: string, offer: PairingOffer) => devices.offer(id, offer),
      async signOut(headers) {
        const key = keyOf(headers);
        if (key !== undefined) await devices.signOut(key);
      },
    },
  };
}
