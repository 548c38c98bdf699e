/** Draws the blocks of a panel. */
import { Fragment, type JSX } from 'preact';
import type { PageBlock, Route } from '../panels/protocol.ts';
import { Buttons, LinkButton } from './buttons.tsx';
import { CardsView, DetailsView } from './cards.tsx';
import { CellView } from './cell.tsx';
import { ChartView } from './chart.tsx';
import { GraphView } from './graph.tsx';
import { MapView } from './map.tsx';
import { Notices } from './notice-list.tsx';
import { hrefOf } from './route.ts';
import { TableView } from './table.tsx';
import { UploadButton } from './upload.tsx';
import { storeFolder, volumeFolder } from './upload-destinations.ts';

const HOUR = 3_600_000;
const RANGES = { '10 min': HOUR / 6, '1 h': HOUR, '24 h': 24 * HOUR, '7 d': 168 * HOUR, '30 d': 720 * HOUR };

export function Blocks({
  route,
  blocks,
  loadedSection,
  isStale,
}: {
  route: Route;
  blocks: readonly PageBlock[];
  /** The section that `blocks` belong to. It differs from the route's while another section loads. */
  loadedSection: string | undefined;
  isStale: boolean;
}): JSX.Element {
  const tabs = blocks.findIndex(({ kind }) => kind === 'sections');
  const firstChart = blocks.findIndex(({ kind }) => kind === 'chart');
  const isSwitching = tabs !== -1 && loadedSection !== route.section;
  return (
    <div class={isStale ? 'blocks stale' : 'blocks'}>
      {(isSwitching ? blocks.slice(0, tabs + 1) : blocks).map((block, index) => (
        <Fragment key={`${block.kind} ${blocks.slice(0, index).filter(({ kind }) => kind === block.kind).length}`}>
          {index === firstChart && <RangePicker route={route} />}
          <BlockView route={route} block={block} />
        </Fragment>
      ))}
      {isSwitching && !isStale && <p class="empty">Loading…</p>}
    </div>
  );
}

function BlockView({ route, block }: { route: Route; block: PageBlock }): JSX.Element | null {
  switch (block.kind) {
    case 'notices':
      return block.notices.length === 0 ? null : <Notices notices={block.notices} />;
    case 'sections':
      return (
        <nav class="sections" aria-label="Sections">
          {block.sections.map(({ id, label }) => (
            <a
              key={label}
              href={hrefOf({ panel: route.panel, item: route.item, section: id })}
              aria-current={id === route.section ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
      );
    case 'toolbar':
      return (
        <div class="row toolbar">
          {block.upload !== undefined && <UploadButton destination={storeFolder(block.upload)} />}
          {block.volumeUpload !== undefined && <UploadButton destination={volumeFolder(block.volumeUpload)} />}
          {block.links?.map((link) => (
            <LinkButton key={link.label} link={link} />
          ))}
          <Buttons buttons={block.actions} />
        </div>
      );
    case 'cards':
      return (
        <>
          {block.filters?.[1] && <Filters label={block.title} filters={block.filters} route={route} />}
          <CardsView key={route.query} block={block} />
        </>
      );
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
      return <DetailsView block={block} />;
    case 'checklist':
      return (
        <label class="checklist">
          {block.done} of {block.total} set-up steps done
          <progress value={block.done} max={block.total} />
        </label>
      );
    case 'graph':
    case 'text':
      return (
        <section class="card">
          <header>
            <h2>{block.title}</h2>
            {block.kind === 'text' && block.filters && (
              <Filters label={block.title} filters={block.filters} route={route} />
            )}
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

function RangePicker({ route }: { route: Route }): JSX.Element {
  return (
    <nav class="ranges" aria-label="Time range">
      {Object.entries(RANGES).map(([label, sinceMs]) => (
        <a
          key={label}
          href={hrefOf({ ...route, sinceMs })}
          aria-current={sinceMs === (route.sinceMs ?? HOUR) ? 'true' : undefined}
        >
          {label}
        </a>
      ))}
    </nav>
  );
}

function Filters({ label, filters, route }: { label: string; filters: readonly string[]; route: Route }): JSX.Element {
  return (
    <nav class="ranges" aria-label={`Filter ${label}`}>
      {['', ...filters].map((query) => (
        <a
          key={query}
          href={hrefOf({ ...route, query })}
          aria-current={query === (route.query ?? '') ? 'true' : undefined}
        >
          {query || 'All'}
        </a>
      ))}
    </nav>
  );
}

function Preformatted({ title, text }: { title: string; text: string }): JSX.Element {
  return (
    <div class="text" role="group" aria-label={title} tabIndex={0}>
      <pre>{text}</pre>
    </div>
  );
}
