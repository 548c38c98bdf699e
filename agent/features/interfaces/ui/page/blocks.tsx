/** Draws the blocks of a panel. */
import type { JSX } from 'preact';
import type { Notice, PageBlock } from '../panels/protocol.ts';
import { Buttons } from './actions.tsx';
import { CellView } from './cell.tsx';
import { ChartView } from './chart.tsx';
import { GraphView } from './graph.tsx';
import { MapView } from './map.tsx';
import { NoticeView } from './notice.tsx';
import { TableView } from './table.tsx';

const NOTICES_SHOWN = 3;

export function Blocks({ blocks, isStale }: { blocks: readonly PageBlock[]; isStale: boolean }): JSX.Element {
  return (
    <div class={isStale ? 'blocks stale' : 'blocks'}>
      {blocks.map((block, index) => (
        <BlockView key={`${block.kind} ${index}`} block={block} />
      ))}
    </div>
  );
}

function BlockView({ block }: { block: PageBlock }): JSX.Element | null {
  switch (block.kind) {
    case 'notices':
      return block.notices.length === 0 ? null : <Notices notices={block.notices} />;
    case 'table':
      return <TableView table={block} />;
    case 'chart':
      return <ChartView chart={block} />;
    case 'map':
      return <MapView nodes={block.nodes} />;
    case 'figures':
      return (
        <dl class="figures">
          {block.figures.map(({ label, value, note }) => (
            <div key={label} class="card">
              <dt>{label}</dt>
              <dd class="figure">
                <CellView cell={value} />
              </dd>
              {note && <dd class="note">{note}</dd>}
            </div>
          ))}
        </dl>
      );
    case 'details':
      return (
        <section class="card">
          <header>
            <h2>{block.title}</h2>
            <Buttons buttons={block.actions} />
          </header>
          <dl class="details">
            {block.entries.map(([label, value]) => (
              <div key={label}>
                <dt>{label}</dt>
                <dd>
                  <CellView cell={value} />
                </dd>
              </div>
            ))}
          </dl>
        </section>
      );
    case 'graph':
    case 'text':
      return (
        <section class="card">
          <header>
            <h2>{block.title}</h2>
          </header>
          {block.kind === 'graph' ? (
            <GraphView graph={block} />
          ) : block.text === '' ? (
            <p class="empty">Empty.</p>
          ) : (
            <Preformatted {...block} />
          )}
        </section>
      );
  }
}

function Preformatted({ title, text }: { title: string; text: string }): JSX.Element {
  return (
    <div class="text" role="group" aria-label={title} tabIndex={0}>
      <pre>{text}</pre>
    </div>
  );
}

function Notices({ notices }: { notices: readonly Notice[] }): JSX.Element {
  const views = notices.map((notice, index) => <NoticeView key={index} {...notice} />);
  return (
    <div class="notices">
      {views.slice(0, NOTICES_SHOWN)}
      {views.length > NOTICES_SHOWN && (
        <details>
          <summary>{views.length - NOTICES_SHOWN} more</summary>
          {views.slice(NOTICES_SHOWN)}
        </details>
      )}
    </div>
  );
}
