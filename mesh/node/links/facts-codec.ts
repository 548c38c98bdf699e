/**
 * Encodes the gossip about a node: name and capabilities, conditions, addresses, and a voter's join requests. Decoders ignore unknown fields, conditions and
 * address formats, which newer agents may send.
 */
import { encodeRmp } from '#core/msgpack/encode.ts';
import { decodeRmp } from '#core/msgpack/decode.ts';
import { intField, listField, listOf, mapField, mapOf, numberField, strField, strOf } from '#core/msgpack/fields.ts';
import type { RmpInput, RmpMap, RmpValue } from '#core/msgpack/value.ts';
import { type Address, addressText, parseAddress } from '#mesh/membership/address-policy.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import {
  type AdmissionRequest,
  type Capabilities,
  type Condition,
  type ConditionKind,
  type Device,
  DEVICE_KINDS,
  DRAIN_STAGES,
  NODE_CLASSES,
  ORIGINS,
} from '#mesh/node/state/views.ts';

const TEXT_MAX = 256;
const LIST_MAX = 64;
/** The bytes reserved for the node's name, which is sent in the same message as its capabilities. */
const NAME_BYTES = 128;
const STORAGE_KINDS = ['sd', 'emmc', 'nvme', 'ssd', 'hdd', 'virtual', 'unknown'] as const;
const SEVERITIES = ['notice', 'warning', 'critical'] as const;
const CONDITION_KINDS: readonly ConditionKind[] = [
  'under-voltage',
  'throttled',
  'hot',
  'storage-read-only',
  'storage-worn',
  'storage-filling',
  'memory-low',
  'clock-unsynchronised',
  'hardware-changed',
];

/** Encodes a node's name and capabilities as the body of the gossip topic CAPABILITIES. */
export function encodeCapabilities(name: string, capabilities: Capabilities): Uint8Array {
  return encodeRmp({ n: name, c: capabilitiesInput(capabilities) });
}

export function decodeCapabilities(
  body: Uint8Array,
): { readonly name: string; readonly capabilities: Capabilities } | undefined {
  const map = root(body);
  const name = map === undefined ? undefined : strField(map, 'n', LIMITS.nameCharactersMax);
  const capabilities = map === undefined ? undefined : readCapabilities(mapField(map, 'c'));
  return name === undefined || capabilities === undefined ? undefined : { name, capabilities };
}

/** Encodes a node's conditions as the body of the gossip topic CONDITIONS. */
export function encodeConditions(conditions: readonly Condition[]): Uint8Array {
  return encodeRmp(conditions.slice(0, LIST_MAX).map((condition) => ({ ...condition })));
}

/**
 * Decodes the body of the topic CONDITIONS, skipping conditions that this agent does not recognize. Returns undefined
 * if the body is malformed.
 */
export function decodeConditions(body: Uint8Array): readonly Condition[] | undefined {
  const decoded = decodeRmp(body);
  const list = decoded.kind === 'ok' ? listOf(decoded.value, LIST_MAX) : undefined;
  return list?.flatMap((value) => readCondition(value) ?? []);
}

/** Encodes a node's addresses as the body of the gossip topic ADDRESSES. */
export function encodeAddresses(addresses: readonly Address[]): Uint8Array {
  return encodeRmp(addresses.slice(0, LIMITS.addressesMax).map(addressText));
}

export function decodeAddresses(body: Uint8Array): readonly Address[] | undefined {
  const decoded = decodeRmp(body);
  const list = decoded.kind === 'ok' ? listOf(decoded.value, LIMITS.addressesMax) : undefined;
  return list?.flatMap((value) => parseAddress(strOf(value, TEXT_MAX) ?? '', 0) ?? []);
}

/**
 * Encodes this voter's join requests as the body of the gossip topic MEMBERSHIP. The capabilities of the oldest
 * requests are omitted until the body fits one small frame.
 */
export function encodeRequests(requests: readonly AdmissionRequest[]): Uint8Array {
  for (let omitted = 0; ; omitted += 1) {
    const body = encodeRmp(
      requests.map(({ capabilities, ...request }, index) => ({
        ...request,
        capabilities: capabilities === null || index < omitted ? null : capabilitiesInput(capabilities, [], []),
      })),
    );
    if (body.length <= LIMITS.factsBytesMax || omitted >= requests.length) return body;
  }
}

export function decodeRequests(body: Uint8Array): readonly AdmissionRequest[] | undefined {
  const decoded = decodeRmp(body);
  const list = decoded.kind === 'ok' ? listOf(decoded.value, LIST_MAX) : undefined;
  return list === undefined ? undefined : all(list, readRequest);
}

/** Encodes capabilities without a node name, as an admission request carries them. Null gives an empty body. */
export function encodeCapabilitiesAlone(capabilities: Capabilities | null): Uint8Array {
  return capabilities === null ? new Uint8Array(0) : encodeRmp(capabilitiesInput(capabilities));
}

/** Decodes the capabilities of an admission request. Returns null if the body is empty or invalid. */
export function decodeCapabilitiesAlone(body: Uint8Array): Capabilities | null {
  return readCapabilities(root(body)) ?? null;
}

function root(body: Uint8Array): RmpMap | undefined {
  const decoded = decodeRmp(body);
  return decoded.kind === 'ok' ? mapOf(decoded.value) : undefined;
}

function all<T>(values: readonly RmpValue[], read: (value: RmpValue) => T | undefined): readonly T[] | undefined {
  const out: T[] = [];
  for (const value of values) {
    const item = read(value);
    if (item === undefined) return undefined;
    out.push(item);
  }
  return out;
}

/**
 * Returns the first skills that fit both the list limit and the frame size allowed to a new member. A larger message
 * would be dropped entirely.
 */
export function advertisedSkills(of: Capabilities): readonly string[] {
  const skills = of.skills.slice(0, LIST_MAX);
  while (skills.length > 0 && encodeRmp(capabilitiesInput(of, skills, [])).length > LIMITS.factsBytesMax) skills.pop();
  return skills;
}

/** Returns the first devices that fit in the capabilities message together with the advertised skills. */
export function advertisedDevices(of: Capabilities): readonly Device[] {
  const skills = advertisedSkills(of);
  const devices = of.devices?.slice(0, LIST_MAX) ?? [];
  const bytesMax = LIMITS.factsBytesMax - NAME_BYTES;
  while (devices.length > 0 && encodeRmp(capabilitiesInput(of, skills, devices)).length > bytesMax) devices.pop();
  return devices;
}

function capabilitiesInput(of: Capabilities, skills = advertisedSkills(of), devices = advertisedDevices(of)): RmpInput {
  const { devices: known, ...others } = of;
  return {
    ...others,
    ...(known && { devices: devices.map((device) => ({ ...device })) }),
    cpu: { ...of.cpu },
    skills,
    storage: { ...of.storage },
    labels: Object.fromEntries(Object.entries(of.labels ?? {}).slice(0, LIMITS.labelsMax)),
  };
}

function readCapabilities(map: RmpMap | undefined): Capabilities | undefined {
  if (map === undefined) return undefined;
  const cpu = mapField(map, 'cpu');
  const storage = mapField(map, 'storage');
  const skills = texts(map, 'skills');
  const macs = texts(map, 'macs');
  const devices = listField(map, 'devices', LIST_MAX)?.flatMap((value) => readDevice(mapOf(value)) ?? []);
  const kind = STORAGE_KINDS.find((known) => known === storage?.get('kind')) ?? 'unknown';
  const drain = DRAIN_STAGES.find((known) => known === map.get('drain'));
  const nodeClass = NODE_CLASSES.find((known) => known === map.get('class'));
  const origin = ORIGINS.find((known) => known === map.get('origin'));
  const words = ['agentVersion', 'arch', 'os', 'kernel', 'profile'].map((key) => strField(map, key, TEXT_MAX));
  const [agentVersion, arch, os, kernel, profile] = words;
  const memoryBytes = intField(map, 'memoryBytes');
  const cores = cpu === undefined ? undefined : intField(cpu, 'cores', 0, 65_536);
  const bytes = storage === undefined ? undefined : intField(storage, 'bytes');
  const freeBytes = storage === undefined ? undefined : intField(storage, 'freeBytes');
  if (
    agentVersion === undefined ||
    arch === undefined ||
    os === undefined ||
    kernel === undefined ||
    profile === undefined
  )
    return undefined;
  if (
    cpu === undefined ||
    cores === undefined ||
    memoryBytes === undefined ||
    bytes === undefined ||
    freeBytes === undefined
  )
    return undefined;
  if (skills === undefined || macs === undefined) return undefined;
  return {
    agentVersion,
    arch,
    os,
    kernel,
    profile,
    model: strField(map, 'model', TEXT_MAX) ?? null,
    cpu: { model: strField(cpu, 'model', TEXT_MAX) ?? null, cores, maxMhz: numberField(cpu, 'maxMhz') ?? null },
    memoryBytes,
    gpu: strField(map, 'gpu', TEXT_MAX) ?? null,
    storage: { kind, bytes, freeBytes },
    skills,
    macs,
    labels: labelsOf(mapField(map, 'labels')),
    ...(drain === undefined ? {} : { drain }),
    ...(nodeClass && { class: nodeClass }),
    ...(map.get('sleeps') === true ? { sleeps: true } : {}),
    ...(map.get('battery') === true ? { battery: true } : {}),
    ...(map.get('wireless') === true ? { wireless: true } : {}),
    ...(origin && { origin }),
    ...(devices && { devices }),
  };
}

function readDevice(map: RmpMap | undefined): Device | undefined {
  const kind = DEVICE_KINDS.find((known) => known === map?.get('kind'));
  if (map === undefined || kind === undefined) return undefined;
  const text = (key: string): string => strField(map, key, TEXT_MAX) ?? '';
  return { kind, path: text('path'), name: text('name'), stableNames: texts(map, 'stableNames') ?? [] };
}

function labelsOf(map: RmpMap | undefined): Readonly<Record<string, string>> {
  const labels = [...(map ?? [])]
    .slice(0, LIMITS.labelsMax)
    .flatMap(([key, value]) => (typeof value === 'string' ? [[key, value] as const] : []));
  return Object.fromEntries(labels);
}

function texts(map: RmpMap, key: string): readonly string[] | undefined {
  const list = listField(map, key, LIST_MAX);
  return list === undefined ? undefined : all(list, (value) => strOf(value, TEXT_MAX));
}

function readCondition(value: RmpValue): Condition | undefined {
  const map = mapOf(value);
  if (map === undefined) return undefined;
  const kind = CONDITION_KINDS.find((known) => known === map.get('kind'));
  const severity = SEVERITIES.find((known) => known === map.get('severity'));
  const text = strField(map, 'text', 512);
  const since = numberField(map, 'since');
  if (kind === undefined || severity === undefined || text === undefined || since === undefined) return undefined;
  return {
    kind,
    severity,
    text,
    value: numberField(map, 'value') ?? null,
    worst: numberField(map, 'worst') ?? null,
    unit: strField(map, 'unit', 16) ?? null,
    since,
    until: numberField(map, 'until') ?? null,
  };
}

function readRequest(value: RmpValue): AdmissionRequest | undefined {
  const map = mapOf(value);
  if (map === undefined) return undefined;
  const fingerprint = strField(map, 'fingerprint', 19);
  const aid = strField(map, 'aid', 55);
  const name = strField(map, 'name', LIMITS.nameCharactersMax);
  const address = strField(map, 'address', TEXT_MAX);
  const since = intField(map, 'since');
  const expiresAt = intField(map, 'expiresAt');
  if (
    fingerprint === undefined ||
    aid === undefined ||
    name === undefined ||
    address === undefined ||
    since === undefined ||
    expiresAt === undefined
  )
    return undefined;
  return {
    fingerprint,
    aid,
    name,
    address,
    since,
    expiresAt,
    capabilities: readCapabilities(mapField(map, 'capabilities')) ?? null,
  };
}
