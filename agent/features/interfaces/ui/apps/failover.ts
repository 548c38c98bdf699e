/** The `failover` key of an app's Compose files, and its edit. Pure. */
import { isMap, isScalar, parseDocument } from 'yaml';
import type { Field } from '#agent/platform/contract/panel.ts';
import { LINEAR_TIME } from '#core/node/user-files/yaml-source.ts';

const SECTION = 'x-robonet';
const KEY = 'failover';

export function failoverField(current = 'automatic'): Field {
  return {
    name: KEY,
    label: 'If its node fails',
    value: current,
    choices: [
      { value: 'automatic', label: 'Move it if nothing saved is lost, otherwise wait' },
      { value: 'always', label: 'Always move it, even if its last changes are lost' },
      { value: 'manual', label: 'Move it only when I say so' },
    ],
    hint: 'Always moving suits an app whose uptime matters more than its latest data, such as a DNS filter.',
  };
}

export const setsFailover = (compose: string): boolean => parseDocument(compose, LINEAR_TIME).hasIn([SECTION, KEY]);

/** Returns the Compose file with this value. The rest of the text stays as it was, unless the section is no plain map. */
export function withFailover(compose: string, value: string): string {
  const document = parseDocument(compose, LINEAR_TIME);
  const newline = compose.includes('\r\n') ? '\r\n' : '\n';
  const splice = (start: number, end: number, text: string): string =>
    compose.slice(0, start) + text + compose.slice(end);
  const earlier = document.getIn([SECTION, KEY], true);
  if (isScalar(earlier) && earlier.value !== null && earlier.range)
    return splice(earlier.range[0], earlier.range[1], value);
  const section = document.get(SECTION, true);
  const map = section === undefined ? document.contents : section;
  const firstKey = isMap(map) ? map.items[0]?.key : undefined;
  if (earlier === undefined && isMap(map) && isScalar(firstKey) && firstKey.range) {
    const [start] = firstKey.range;
    const indent = /[ \t]*$/.exec(compose.slice(Math.max(0, start - 100), start))?.[0] ?? '';
    const entry = section === undefined ? `${SECTION}: { ${KEY}: ${value} }` : `${KEY}: ${value}`;
    return splice(start, start, entry + (map.flow === true ? ', ' : newline + indent));
  }
  const settings = (document.toJS() as Record<string, object | null>)[SECTION];
  document.set(SECTION, document.createNode({ ...settings, [KEY]: value }));
  return document.toString();
}
