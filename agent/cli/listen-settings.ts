import { HTTP_LIMITS } from '#agent/platform/http/limits.ts';
import { LOOPBACK } from '#agent/platform/http/loopback.ts';
import { isLoopback, type ListenSettings } from '#agent/platform/http/settings.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import type { HostPort } from '#core/terminal/address.ts';

/** Reads `listenOptions`. Certificate files are read here, so they may be on an operator's laptop. */
export function listenSettings(invocation: Invocation, defaultPort: number): ListenSettings {
  const { host = LOOPBACK, port = defaultPort } = (invocation.value('listen') ?? {}) as Partial<HostPort>;
  const cert = invocation.text('tlsCert');
  const key = invocation.text('tlsKey');
  const wantsTls = invocation.value('tls');
  const place = { host, port, allowedHosts: invocation.texts('allowHost') };
  if (cert === undefined && key === undefined)
    return { ...place, tls: (wantsTls ?? !isLoopback(host)) ? 'self-signed' : 'off' };
  if (cert === undefined || key === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--tls-cert and --tls-key must be given together');
  if (wantsTls === false) throw new Fault(ERROR_CODE.invalidCommandLine, '--no-tls cannot be used with --tls-cert');
  return { ...place, tls: { cert: readPem(cert), key: readPem(key) } };
}

function readPem(path: string): string {
  const file = readTextFile(path, HTTP_LIMITS.pemBytesMax);
  if (file.kind === 'problem') throw new Fault(ERROR_CODE.certificateUnusable, `cannot read ${path}: ${file.why}`);
  return file.text;
}
