/**
 * API keys of the OpenAI-compatible endpoint. A key contains its user's name and is derived from the endpoint's token,
 * so stopping the endpoint revokes all keys.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';

export function keyFor(token: string, user: string): string {
  return `rn-${user}-${createHmac('sha256', token).update(user).digest('hex').slice(0, 40)}`;
}

export function userOfKey(tokenOf: (user: string) => string | undefined, key = ''): string | undefined {
  const user = /^rn-([\w.@-]{1,64})-[0-9a-f]{40}$/.exec(key)?.[1];
  const token = user === undefined ? undefined : tokenOf(user);
  return token !== undefined &&
    user !== undefined &&
    timingSafeEqual(Buffer.from(key), Buffer.from(keyFor(token, user)))
    ? user
    : undefined;
}
