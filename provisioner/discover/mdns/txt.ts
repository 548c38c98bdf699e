/** Encodes and decodes an agent's TXT properties. Decoding validates every field, so a neighbour cannot put control characters on a screen. */

export const ROBONET_SERVICE = '_robonet._tcp';

export type AdvertisedState = 'member' | 'lobby' | 'unjoined';

/** The properties that a machine announces while it tries to join: why it has not joined, and its hardware. */
export interface PendingProperties {
  /** Why the machine has not joined, such as "seed error, line 7: …"; null if nothing is wrong. */
  readonly reason: string | null;
  readonly model: string | null;
  readonly memoryMebibytes: number | null;
  readonly mac: string | null;
}

/** An agent's announced properties, unauthenticated until the handshake. */
export interface AgentProperties {
  /** The first 16 hexadecimal digits of the mesh's ID; null while the agent is in no mesh. */
  readonly meshTag: string | null;
  /** The mesh's name. Absent while the agent is in no mesh. */
  readonly meshName?: string | undefined;
  readonly state: AdvertisedState;
  readonly name: string;
  /**
   * The fingerprint of the agent's identity, as `XXXX-XXXX-XXXX-XXXX`; empty if the machine could not create an
   * identity.
   */
  readonly fingerprint: string;
  readonly protocolVersion: number;
  readonly agentVersion: string;
  /** Details of a machine that is trying to join; null for any other. */
  readonly pending: PendingProperties | null;
}

const TXT_VERSION = '1';
/** The longest property value. One string of a TXT record holds 255 bytes, including the key and the `=`. */
const TEXT_BYTES_MAX = 240;

/**
 * Whether a text is a valid node name: at most 63 letters, digits, `-` and `_`, starting and ending with a letter or
 * digit.
 */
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

/** Truncates a text to the limit of a TXT value, at a character boundary, and marks the cut with an ellipsis. */
function cut(text: string): string {
  const bytes = new TextEncoder().encode(text);
  return bytes.length <= TEXT_BYTES_MAX
    ? text
    : `${new TextDecoder().decode(bytes.subarray(0, TEXT_BYTES_MAX - 3)).replace(/\ufffd+$/, '')}\u2026`;
}

/** Parses an agent's TXT properties. Returns undefined if they have another format version or are malformed. */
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

/**
 * Parses the properties of a machine that is trying to join. An unprintable value becomes null, so that an odd model
 * name does not hide the machine.
 */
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

/** Returns the mDNS instance and host name of the agent with this identity (`rn1…`). */
export function instanceName(aid: string): string {
  return `robonet-${aid.replace(/^rn1/, '').slice(0, 12)}`;
}
