/** The mesh as the serving node sees it. A large mesh is drawn as dots; keyboards and screen readers use the table. */
import type { JSX } from 'preact';
import type { MapNode } from '../panels/protocol.ts';
import { formatValue } from './format.ts';
import { pointOf } from './layout.ts';
import { hrefOf } from './route.ts';

const RING_NODES_MAX = 9;
const NAME_CHARACTERS = 16;

const hrefOfNode = ({ name, role }: MapNode): string =>
  role === 'mesh' ? location.hash || '#' : hrefOf({ panel: 'nodes', item: name });
const describe = ({ name, state, role }: MapNode): string => `${name}: ${role}, ${state}`;

export function MapView({ nodes }: { nodes: readonly MapNode[] }): JSX.Element {
  return (
    <section class="card map">
      <header>
        <h2>Map</h2>
        <ul class="legend" aria-hidden="true">
          <li class="good">online</li>
          <li class="warning">degraded</li>
          <li class="critical">offline</li>
        </ul>
      </header>
      {nodes.length <= RING_NODES_MAX ? <Ring nodes={nodes} /> : <Disc nodes={nodes} />}
    </section>
  );
}

function Ring({ nodes }: { nodes: readonly MapNode[] }): JSX.Element {
  const peers = nodes.filter(({ link }) => link !== 'self');
  const points = peers.map((_, index) => pointOf(index, peers.length, 'ring'));
  const stretch = (value: number, axis: 0 | 1): number =>
    value / Math.max(0.4, ...points.map((point) => point[axis] * Math.sign(value)));
  const placed = nodes.map((node) => {
    const [x, y] = points[peers.indexOf(node)] ?? [0, 0];
    return { node, x: stretch(x, 0) * 168, y: stretch(y, 1) * 84 };
  });
  return (
    <svg viewBox="-230 -116 460 256" role="group" aria-label="Nodes and their links">
      <g aria-hidden="true">
        {placed.map(({ node: { name, link, rttMs }, x, y }) => (
          <g key={name} class={`link ${link}`}>
            <line x2={x} y2={y} />
            {link === 'open' && rttMs !== null && peers.length <= 6 && Math.abs(x) > 1 && (
              <text x={x * 0.55} y={y * 0.55 + 3}>
                {formatValue(rttMs, 'ms')}
              </text>
            )}
          </g>
        ))}
      </g>
      {placed.map(({ node, x, y }) => (
        <a key={node.name} href={hrefOfNode(node)} class={`node ${node.tone} ${node.role}`}>
          <title>{describe(node)}</title>
          <g transform={`translate(${x} ${y})`}>
            <circle r="17" />
            <path d={node.role === 'leader' ? 'M-8 6l-1-11 5 4 4-7 4 7 5-4-1 11z' : 'M-7-7h14v6h-14zM-7 1h14v6h-14z'} />
            <text y="32">
              {node.name.length > NAME_CHARACTERS ? `${node.name.slice(0, NAME_CHARACTERS - 1)}…` : node.name}
            </text>
            <text y="44" class="note">
              {node.tone === 'good' ? node.role : node.state}
            </text>
          </g>
        </a>
      ))}
    </svg>
  );
}

function Disc({ nodes }: { nodes: readonly MapNode[] }): JSX.Element {
  const ordered = ['leader', 'voter', 'member', 'mesh'].flatMap((role) => nodes.filter((node) => node.role === role));
  const radius = Math.min(12, 90 / Math.sqrt(nodes.length));
  const healthy = nodes.filter(({ tone }) => tone === 'good').length;
  return (
    <svg viewBox="-230 -128 460 256" role="img" aria-label={`${nodes.length} nodes, ${healthy} of them healthy`}>
      {ordered.map((node, index) => {
        const [x, y] = pointOf(index, nodes.length, 'disc');
        return (
          <circle
            key={node.name}
            class={`dot ${node.tone} ${node.role}`}
            cx={x * 210}
            cy={y * 112}
            r={radius}
            onClick={() => {
              location.hash = hrefOfNode(node);
            }}
          >
            <title>{describe(node)}</title>
          </circle>
        );
      })}
    </svg>
  );
}
