/** Encodes and decodes an agent's TXT properties. Decoding validates every field, so a neighbour cannot put control characters on a screen. */

export const ROBONET_SERVICE = '_robonet._tcp';

export type AdvertisedState = 'member' | 'lobby' | 'unjoined';

/** What a machine that is trying to join announces: why it has not, and which machine it is. */
export interface PendingProperties {
  /** For display, such as "seed error, line 7: …"; null if nothing is wrong. */
  readonly reason: string | null;
  readonly model: string | null;
  readonly memoryMebibytes: number | null;
  readonly mac: string | null;
}

/** An agent's announced properties, unauthenticated until the handshake. */
export interface AgentProperties {
  /** 16 hexadecimal digits; null while unjoined. */
  readonly meshTag: string | null;
  /** Absent while unjoined, and up to release 0.3. */
  readonly meshName?: string | undefined;
  readonly state: AdvertisedState;
  readonly name: string;
  /** `XXXX-XXXX-XXXX-XXXX`; empty if the machine could not create an identity. */
  readonly fingerprint: string;
  readonly protocolVersion: number;
  readonly agentVersion: string;
  /** Null unless the machine is trying to join. */
  readonly pending: PendingProperties | null;
}

const TXT_VERSION = '1';
/** One string of a TXT record has 255 bytes, the key and its sign among them. */
const TEXT_BYTES_MAX = 240;

/** Node names: letters, digits, `-` and `_`, at most 63, starting and ending with a letter or digit. */
export function isNodeName(text: string): boolean {
  return /^[A-Za-z0-9](?:[A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$/.test(text);
}

export function encodeTxt(properties: AgentProperties): ReadonlyMap<string, string> {
  return new Map([
    ['v', TXT_VERSION],
    ...(properties.meshTag === null ? [] : ([['mt', properties.meshTag]] as const)),
    ...(properties.meshName === undefined ? [] : ([['mn', properties.meshName]] as const)),
    ['st', properties.state],
    ['n', properties.name],
    ['fp', properties.fingerprint],
    ['pv', String(properties.protocolVersion)],
    ['av', properties.agentVersion],
    ...(properties.pending === null ? [] : encodePending(properties.pending)),
  ]);
}

function encodePending({
  reason,
  model,
  memoryMebibytes,
  mac,
}: PendingProperties): readonly (readonly [string, string])[] {
  const texts = { why: reason ?? '', hw: model, ram: memoryMebibytes?.toString() ?? null, mac };
  return Object.entries(texts).flatMap(([key, text]) => (text === null ? [] : [[key, cut(text)] as const]));
}

/** As much of a text as fits, whole characters only. */
function cut(text: string): string {
  const bytes = new TextEncoder().encode(text);
  return bytes.length <= TEXT_BYTES_MAX
    ? text
    : `${new TextDecoder().decode(bytes.subarray(0, TEXT_BYTES_MAX - 3)).replace(/\ufffd+$/, '')}\u2026`;
}

/** The properties, or `undefined` where they are of another version or not of the agreed form. */
export function decodeTxt(txt: ReadonlyMap<string, string>): AgentProperties | undefined {
  const [state, name, fingerprint, protocol, agentVersion] = ['st', 'n', 'fp', 'pv', 'av'].map(
    (key) => txt.get(key) ?? '',
  );
  const meshTag = txt.get('mt') ?? null;
  if (txt.get('v') !== TXT_VERSION || name === undefined || !isNodeName(name)) return undefined;
  if (state !== 'member' && state !== 'lobby' && state !== 'unjoined') return undefined;
  const isNobody = fingerprint === '' && state === 'unjoined' && txt.has('why');
  if (fingerprint === undefined || !(isNobody || /^[A-Z2-7]{4}(?:-[A-Z2-7]{4}){3}$/i.test(fingerprint)))
    return undefined;
  if (meshTag !== null && !/^[0-9a-f]{16}$/.test(meshTag)) return undefined;
  if (protocol === undefined || !/^\d{1,3}$/.test(protocol)) return undefined;
  if (agentVersion === undefined || !/^[0-9A-Za-z.+-]{1,32}$/.test(agentVersion)) return undefined;
  return {
    meshTag,
    ...(/^[\w .-]{1,64}$/.test(txt.get('mn') ?? '') && { meshName: txt.get('mn') }),
    state,
    name,
    fingerprint,
    protocolVersion: Number(protocol),
    agentVersion,
    pending: state === 'member' ? null : decodePending(txt),
  };
}

/** An unprintable text is left out, so that an odd model name does not hide a machine. */
function decodePending(txt: ReadonlyMap<string, string>): PendingProperties | null {
  const why = txt.get('why');
  if (why === undefined) return null;
  const text = (key: string): string | null => {
    const value = txt.get(key) ?? '';
    return value === '' || value.length > TEXT_BYTES_MAX || /\p{C}/u.test(value) ? null : value;
  };
  const memory = /^\d{1,8}$/.exec(txt.get('ram') ?? '');
  const mac = /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/.exec(txt.get('mac') ?? '');
  return {
    reason: text('why'),
    model: text('hw'),
    memoryMebibytes: memory === null ? null : Number(memory[0]),
    mac: mac === null ? null : mac[0],
  };
}

/** The service instance and host name of the identity with this text form (`rn1…`). */
export function instanceName(aid: string): string {
  return `robonet-${aid.replace(/^rn1/, '').slice(0, 12)}`;
}
