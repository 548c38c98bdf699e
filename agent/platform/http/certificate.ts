/** Makes TLS certificates. Node parses X.509 but cannot write it. */
import { generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate, hash } from 'node:crypto';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { systemClock } from '../time/clock.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { DAY } from '#core/time/time.ts';
import { HTTP_LIMITS } from './limits.ts';

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';
const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';
const TAG = { integer: 0x02, bitString: 0x03, sequence: 0x30, attributes: 0xa0 } as const;
const AUTHORITY_MS = 3_650 * DAY;

/**
 * Returns the certificate and key in `file` as one PEM text, and creates them if needed. Clients pin the certificate,
 * so it is replaced only when it has expired, is damaged or lacks a `required` name. A new one also covers the
 * `optional` names.
 */
export function selfSignedCertificate(
  file: string,
  required: readonly string[],
  optional: readonly string[],
  now = systemClock.wall(),
): string {
  const stored = Buffer.from(readWholeFile(file, HTTP_LIMITS.pemBytesMax) ?? []).toString();
  if (isUsable(stored, required, now)) return stored;
  const { cert, key } = create(
    now,
    HTTP_LIMITS.certificateMs,
    serverExtensions([...new Set([...required, ...optional])]),
  );
  const created = cert + key;
  ensureDirectory(dirname(file));
  replaceFile(file, Buffer.from(created));
  return created;
}

function isUsable(pem: string, names: readonly string[], now: number): boolean {
  try {
    const certificate = new X509Certificate(pem);
    return (
      certificate.validToDate.getTime() > now &&
      names.every((name) => (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)))
    );
  } catch {
    return false;
  }
}

interface Pair {
  readonly cert: string;
  readonly key: string;
}

function nameConstraints(scope: readonly string[]): x509.Extension {
  const isNetwork = (each: string): boolean => each.includes('/');
  const subtrees = (all: readonly string[]): x509.GeneralSubtrees =>
    new x509.GeneralSubtrees(
      all
        .map((each) => new x509.GeneralName(isNetwork(each) ? { iPAddress: each } : { dNSName: each }))
        .map((base) => new x509.GeneralSubtree({ base })),
    );
  const constraints = new x509.NameConstraints({
    permittedSubtrees: subtrees(scope),
    // A kind of name that the permitted subtrees do not mention is unrestricted (RFC 5280, 4.2.1.10).
    ...(!scope.some(isNetwork) && { excludedSubtrees: subtrees(['0.0.0.0/0', '::/0']) }),
  });
  return extension(x509.id_ce_nameConstraints, constraints, true);
}

/** A certificate authority that can vouch only for `scope`: host names with their subdomains, and networks as CIDR. */
export function constrainedAuthority(scope: readonly string[], now = systemClock.wall()): Pair {
  return create(now, AUTHORITY_MS, [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }), true),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign), true),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
    nameConstraints(scope),
  ]);
}

/**
 * Returns a second CA certificate with the name and key of `authority` but another scope, or undefined if it already
 * has that scope. Clients that have the first certificate are not affected.
 */
export function withScope(authority: string, scope: readonly string[]): string | undefined {
  const { raw } = new X509Certificate(authority);
  const constraints = nameConstraints(scope);
  if (raw.includes(Buffer.from(AsnConvert.serialize(constraints)))) return undefined;
  const { tbsCertificate } = AsnConvert.parse(raw, x509.Certificate);
  const others = [...(tbsCertificate.extensions ?? [])].filter(({ extnID }) => extnID !== constraints.extnID);
  tbsCertificate.extensions = new x509.Extensions([...others, constraints]);
  tbsCertificate.serialNumber = newSerial().buffer;
  return signed(tbsCertificate, authority);
}

/**
 * Issues a server certificate for the hosts. `authority` is the certificate and key from `constrainedAuthority`, as one
 * PEM text.
 */
export function issueCertificate(authority: string, hosts: readonly string[], now: number): Pair {
  return create(now, HTTP_LIMITS.certificateMs, serverExtensions(hosts), authority);
}

/** A PKCS #10 request (RFC 2986) for one host, as DER, with its new key. */
export function certificateRequest(host: string): { readonly request: Buffer; readonly key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const names = new x509.SubjectAlternativeName([new x509.GeneralName({ dNSName: host })]);
  const extensions = AsnConvert.serialize(new x509.Extensions([extension(x509.id_ce_subjectAltName, names, true)]));
  const attribute = AsnConvert.serialize(new x509.Attribute({ type: EXTENSION_REQUEST, values: [extensions] }));
  const version = element(TAG.integer, Uint8Array.of(0));
  const emptySubject = element(TAG.sequence);
  const info = element(
    TAG.sequence,
    version,
    emptySubject,
    publicKey.export({ type: 'spki', format: 'der' }),
    element(TAG.attributes, new Uint8Array(attribute)),
  );
  const algorithm = AsnConvert.serialize(new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 }));
  const signature = element(TAG.bitString, Uint8Array.of(0), sign('sha256', info, privateKey));
  return {
    request: element(TAG.sequence, info, new Uint8Array(algorithm), signature),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

/** One DER element of less than 64 KiB. */
function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const longForm = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Uint8Array.of(tag, ...(length < 128 ? [length] : longForm)), content]);
}

/** How an ACME server identifies a certificate (RFC 9773, 4.1). */
export function renewalIdOf({ raw }: X509Certificate): string {
  const { extensions, serialNumber } = AsnConvert.parse(raw, x509.Certificate).tbsCertificate;
  const found = extensions?.find(({ extnID }) => extnID === x509.id_ce_authorityKeyIdentifier);
  const keyId = found && AsnConvert.parse(found.extnValue, x509.AuthorityKeyIdentifier).keyIdentifier?.buffer;
  return [keyId ?? new ArrayBuffer(0), serialNumber].map((part) => Buffer.from(part).toString('base64url')).join('.');
}

function serverExtensions(names: readonly string[]): x509.Extension[] {
  const alternatives = names.map(
    (name) => new x509.GeneralName(isIP(name) === 0 ? { dNSName: name } : { iPAddress: name }),
  );
  return [
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(alternatives)),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: false })),
  ];
}

function create(now: number, validMs: number, extensions: readonly x509.Extension[], authority?: string): Pair {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const serial = newSerial();
  // A unique subject lets one CA file hold the certificates of several nodes.
  const value = new x509.AttributeValue({ utf8String: `roboNet ${Buffer.from(serial).toString('hex', 1, 7)}` });
  const subject = new x509.Name([
    new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type: COMMON_NAME, value })]),
  ]);
  const signature = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const signer = authority === undefined ? undefined : new X509Certificate(authority);
  const idOf = (key: KeyObject): Buffer =>
    hash('sha256', key.export({ type: 'spki', format: 'der' }), 'buffer').subarray(0, 20);
  const keyId =
    signer === undefined
      ? extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(Uint8Array.from(idOf(publicKey))))
      : extension(
          x509.id_ce_authorityKeyIdentifier,
          new x509.AuthorityKeyIdentifier({
            keyIdentifier: new x509.KeyIdentifier(Uint8Array.from(idOf(signer.publicKey))),
          }),
        );
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: serial.buffer,
    signature,
    issuer: signer === undefined ? subject : AsnConvert.parse(signer.raw, x509.Certificate).tbsCertificate.subject,
    subject,
    validity: new x509.Validity({ notBefore: new Date(now - DAY), notAfter: new Date(now + validMs) }),
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      x509.SubjectPublicKeyInfo,
    ),
    extensions: new x509.Extensions([...extensions, keyId]),
  });
  return {
    cert: signed(tbsCertificate, authority ?? privateKey),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

const newSerial = (): Uint8Array<ArrayBuffer> => Uint8Array.of(0x40, ...randomBytes(15));

function signed(tbsCertificate: x509.TBSCertificate, key: KeyObject | string): string {
  const signatureValue = Uint8Array.from(
    sign('sha256', new Uint8Array(AsnConvert.serialize(tbsCertificate)), key),
  ).buffer;
  const der = AsnConvert.serialize(
    new x509.Certificate({ tbsCertificate, signatureAlgorithm: tbsCertificate.signature, signatureValue }),
  );
  return new X509Certificate(new Uint8Array(der)).toString();
}

function extension(extnID: string, value: unknown, critical = false): x509.Extension {
  return new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}
