/** Pairs with the web page and signs in as the page of release 0.3 does. The host's /root/mesh.pem is the authority. */
import { createHmac, createPublicKey, generateKeyPairSync, hash, sign } from 'node:crypto';
import { type Challenge, loginMessage } from '#agent/features/interfaces/ui/panels/protocol.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { shellWithOwnClock } from './clocks.ts';

const WAIT = { withinMs: 120_000, everyMs: 1_000 };

const publicKeyOf = (privateKey: string): string => createPublicKey(privateKey).export({ format: 'jwk' }).x!;

async function request<Response>(host: Host, path: string, options = ''): Promise<Response> {
  const curl = `curl --fail-with-body -sS -m 60 --cacert /root/mesh.pem ${options} https://homelab.local/api/${path}`;
  return JSON.parse(await shellWithOwnClock(host, curl)) as Response;
}

async function challengeOf(host: Host): Promise<Challenge> {
  const { value } = await waitFor('the page answers', WAIT, () => request<{ challenge: Challenge }>(host, 'hello'));
  return value.challenge;
}

/** Pairs the manager `phone`, and returns its private key. */
export async function pairDevice(host: Host): Promise<string> {
  const privateKey = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
  const key = `rnop1.${publicKeyOf(privateKey)}`;
  const offer = async (): Promise<void> => {
    const { value: code } = await waitFor('the code is printed', WAIT, () =>
      shellWithOwnClock(host, "grep -oP '#pair=\\K.*' pairing"),
    );
    const proof = createHmac('sha256', code).update(key).digest('base64url');
    await request(host, 'pair', `--json '${JSON.stringify({ id: hash('sha256', code, 'base64url'), key, proof })}'`);
  };
  await challengeOf(host);
  await Promise.all([shellWithOwnClock(host, 'robonet ui pair >pairing'), offer()]);
  return privateKey;
}

export async function postAsDevice<Response>(
  host: Host,
  privateKey: string,
  path: string,
  input: object,
): Promise<Response> {
  const { text, node, expiresAt } = await challengeOf(host);
  const key = publicKeyOf(privateKey);
  const signed = (message: string): string => sign(null, Buffer.from(message), privateKey).toString('base64url');
  const login = `rnop1.${key}.${text}.${signed(loginMessage(text))}`;
  const session = `${key}.${expiresAt}.${signed(`HCTH1:operator-session\0${node} ${expiresAt}`)}`;
  const headers = `-H 'authorization: Bearer ${login}' -H 'robonet-session: ${session}'`;
  return request(host, path, `${headers} --json '${JSON.stringify(input)}'`);
}
