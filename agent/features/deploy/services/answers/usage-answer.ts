/** Ranks the services by what their replicas use. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { ServiceView } from '../public/schemas.ts';

export function usageAnswer(all: readonly ServiceView[], measure: 'memory' | 'CPU', node: string | undefined): Answer {
  const services = all.flatMap(({ name, replicas }) => {
    const values = replicas
      .filter((one) => (node ?? one.node) === one.node)
      .map((one) => (measure === 'memory' ? one.memoryBytes : one.cpuPercent));
    return values.length === 0
      ? []
      : [
          {
            name,
            isKnown: !values.includes(undefined),
            total: values.reduce<number>((sum, value = 0) => sum + value, 0),
          },
        ];
  });
  const where = node === undefined ? '' : ` on ${node}`;
  const ranked = services
    .filter(({ isKnown }) => isKnown)
    .toSorted((a, b) => b.total - a.total)
    .map(({ name, total }) => ({
      service: name,
      use: measure === 'memory' ? formatBytes(total) : `${total.toFixed(0)} % of a core`,
    }));
  const unknown = services.filter(({ isKnown }) => !isKnown).map(({ name }) => name);
  const sentences = [
    ...(ranked.length === 0
      ? []
      : [
          `Apps and services${where} by ${measure} use, highest first: ${listOf(ranked.map(({ service, use }) => `${service} (${use})`))}.`,
        ]),
    ...(unknown.length === 0 ? [] : [`The ${measure} use of ${listOf(unknown)} is unknown.`]),
  ];
  return { text: sentences.join(' ') || `No app or mesh service runs${where}.`, rows: ranked };
}
