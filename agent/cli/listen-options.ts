/** The options of every command that opens an HTTP listener. `listenSettings` reads them. */
import { LOOPBACK } from '#agent/platform/http/loopback.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { type HostPort, isHostName, parseHostPort, parsePort } from '#core/terminal/address.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

/** Parses the value of `--listen`. `9000` is loopback and `:9000` is every interface, as in Prometheus. */
export function parseListen(text: string): Parsed<HostPort> {
  const [, colon, digits] = /^(:?)(\d+)$/.exec(text) ?? [];
  if (digits === undefined) return parseHostPort(text);
  const port = parsePort(digits);
  return port.kind === 'value' ? parsed({ host: colon === '' ? LOOPBACK : '0.0.0.0', port: port.value }) : port;
}

function parseHostName(text: string): Parsed<string> {
  return isHostName(text)
    ? parsed(text.toLowerCase())
    : problem(`'${text}' is not a host name; write it without a scheme or port`);
}

export function listenOptions(defaultPort: number): readonly OptionSpec[] {
  return [
    {
      flags: '--listen <address>',
      text: `PORT, HOST:PORT, or :PORT for every interface (default: ${LOOPBACK}:${defaultPort})`,
      parse: parseListen,
    },
    { flags: '--tls', text: 'use HTTPS with a self-signed certificate (default unless on loopback)' },
    { flags: '--no-tls', text: 'use plain HTTP, which anyone on the network can read' },
    { flags: '--tls-cert <file>', text: 'your own certificate (PEM)' },
    { flags: '--tls-key <file>', text: 'the key of that certificate (PEM)' },
    {
      flags: '--allow-host <name>',
      text: 'also answer to this DNS name (repeatable)',
      repeatable: true,
      parse: parseHostName,
    },
  ];
}
