import { PALETTE } from './palette.ts';

/** CSS colour variables shared by all pages, for light and dark mode. */
export const COLOURS = `:root{color-scheme:light dark;--ink:#1b1b1b;--soft:#5c5c5c;--page:#fff;--panel:#f6f7f8;--chart:#fff;--line:#d9dcdf;--grid:#e4e4e4;--good:#00694c;--bad:#b3261e;--doubt:#8a5a00;--cut:#c0392b}
@media(prefers-color-scheme:dark){:root{--ink:#e8e8e8;--soft:#a9adb2;--page:#16181b;--panel:#1f2226;--chart:#24282d;--line:#3a3f45;--grid:#34383d;--good:#4fd1a5;--bad:#ff8a7a;--doubt:#f0c060;--cut:#ff7b6b}}
`;

/** Styles for the cluster diagram of circle-diagram.ts. */
export const CIRCLE_STYLE = `.circle text{fill:var(--ink);font-size:13px;font-weight:600}
.circle .alive{color:${PALETTE.alive}}.circle .suspect{color:${PALETTE.suspect}}.circle .dead{color:${PALETTE.dead}}.circle .left{color:${PALETTE.left}}
.circle{fill:currentColor}.circle .opinion{fill:none;stroke:currentColor}
.circle .up{fill:var(--ink)}.circle .down{fill:var(--page);stroke:var(--soft);stroke-width:1.3;stroke-dasharray:2.5 2}.circle .bars{stroke:var(--page);stroke-width:1.8}
.circle .cut,.circle .way{fill:none;stroke:var(--cut);stroke-width:2.2}.circle .cut{stroke-dasharray:8 5}
`;

/** On a phone, these put the name of a row above its numbers. */
const NUMBER_TABLES = ':is(.overview #latency,.overview #bandwidth,#comparison,.screen)';

/** The first screen of one run or several: sections/overview.ts. */
const OVERVIEW_STYLE = `.bar{display:flex;align-items:baseline;gap:24px;font-size:13px;border-bottom:1px solid var(--line)}.bar b{flex:none;margin-right:auto}
.bar ul{padding:6px 0;font-size:13px;color:var(--soft)}.bar a{text-decoration:none}.bar a:hover{text-decoration:underline}
.bar+.headline{padding-top:6px}
.result{display:flex;align-items:baseline;gap:12px;font-size:20px;line-height:1.3}.result .word{flex:none;font-size:20px;padding:2px 10px}.result+.setting{margin:4px 0;max-width:none;font-size:13px}
.tiles{display:grid;grid-template-columns:repeat(3,minmax(0,1fr));gap:10px;margin:8px 0;font-size:12px;line-height:1.35;color:var(--soft)}
.tiles:where(:has(>:nth-child(7):last-child)){grid-template-columns:repeat(4,minmax(0,1fr))}
.tiles:where(:has(>:nth-child(4):last-child)){grid-template-columns:1.5fr 1fr 1fr 1fr}
.tiles div{padding:6px 12px;border:1px solid var(--line);border-radius:6px}.tiles dd{margin:0}.tiles b{display:block;font-size:20px;color:var(--ink)}
.findings{list-style:none;margin:8px 0;padding:0;font-size:14px;line-height:1.4}.findings>li{margin:4px 0;padding:5px 12px;border-left:3px solid var(--line);background:var(--panel)}
.findings>.invalid,.findings>.missed{border-color:var(--bad)}.findings>.unknown{border-color:var(--doubt)}.witness{margin:2px 0 0 1.3em;max-width:none}
.witness code{white-space:pre-wrap;overflow-wrap:anywhere}.more>summary{font-size:13px;cursor:pointer}
.screen h2{margin:10px 0 2px;padding:0;border:0;font-size:14px}.screen .findings>li>span:not(.mark){font-weight:600}.screen .note{margin:4px 0;max-width:none}
.plain{list-style:none;margin:0;padding:0 0 0 1.3em;font-size:14px;line-height:1.4}.plain>li>.mark{margin-left:-1.3em}.plain .witness{margin:0;color:var(--soft)}.screen .witness{font-size:13px}
.screen .metrics{width:auto;min-width:60%;margin-top:10px;font-size:13px}.screen .metrics :is(th,td){padding:2px 0 2px 18px}.screen .metrics tr>:first-child{padding-left:0}
.notes{margin:6px 0;padding-left:18px;font-size:13px;line-height:1.4}.notes .warning{color:var(--doubt)}
.mark{display:inline-block;width:1em;font-weight:700}.mark.valid,.mark.met{color:var(--good)}.mark.invalid,.mark.missed,.slo.missed b{color:var(--bad)}.mark.unknown{color:var(--doubt)}
td code,th code,td small,th small{font-size:11.5px;font-weight:400;color:var(--soft)}td small,th small{display:block}.wraps{overflow-wrap:anywhere}
.overview,.beside,.halves{display:grid;grid-template-columns:minmax(0,1fr);gap:0 22px;align-items:start}
.overview h2{margin:10px 0 0!important;padding:0;border:0;font-size:15px}.overview table{margin:0;font-size:12px;line-height:1.35}
.overview th,.overview td{padding:2px 0 2px 8px}.overview tr>:first-child{padding-left:0}.overview tbody th{font-weight:400}
.overview thead th{font-size:11.5px;font-weight:400;vertical-align:bottom;white-space:normal;border-width:1px}
.overview .note,.compact figcaption,.compact .legend{margin:3px 0;font-size:11.5px;line-height:1.35;max-width:none}.overview .swatch{height:8px}
.slo small,.side .slo code{margin-left:1.35em}.side .slo code{display:block;font-size:11px;line-height:1.15}.side .slo>*{padding-top:1px;padding-bottom:1px}.slo.not-due b{font-weight:400}
.compact{margin:10px 0 0;max-width:420px}.compact .legend{gap:0 10px}
#space-time h2{margin-top:14px}#details{margin-top:28px}
.by-run{list-style:none;display:flex;flex-wrap:wrap;gap:4px;margin:6px 0 2px;padding:0;font-size:12px}.by-run li{padding:2px 8px;border:1px solid var(--line);border-radius:4px;background:var(--page);white-space:nowrap}
.by-run .missed{border-color:var(--bad);font-weight:700}.by-run small{display:block;font-size:11px;font-weight:400;color:var(--soft)}
.cards{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,340px),1fr));gap:0 22px;align-items:start;margin-bottom:16px}.cards h3{margin:12px 0 0;font-size:14px}.cards .compact{margin-top:2px}
#comparison table{margin-top:0;font-size:13px}#comparison th,#comparison td{padding-top:3px;padding-bottom:3px}#comparison .note{max-width:none}
@media(min-width:860px){.beside{grid-template-columns:minmax(0,1fr) 340px}.halves{grid-template-columns:repeat(2,minmax(0,1fr))}}
@media(min-width:1220px){.overview:has(.side){grid-template-columns:minmax(0,1fr) 320px}}
@media(max-width:860px){.tiles{grid-template-columns:repeat(2,minmax(0,1fr));gap:6px}.result{display:block;font-size:17px}.slo code{display:block;margin-left:1.35em}}
@media(max-width:640px){#slos .scroll table tbody th{min-width:0}
${NUMBER_TABLES} :is(table,thead,tbody){display:block}${NUMBER_TABLES} tr{display:flex;flex-wrap:wrap;border-bottom:1px solid var(--line)}
${NUMBER_TABLES} :is(th,td){flex:1 1 1px;min-width:0;padding:1px 0 1px 4px;border:0;font-size:12px;white-space:normal}
${NUMBER_TABLES} .scroll table tbody th{flex:0 0 100%;max-width:none;padding-left:0;font-weight:600}
${NUMBER_TABLES} thead th:first-child{position:absolute;clip-path:inset(50%)}
.screen .metrics{width:100%}.screen .metrics :is(th,td){padding-left:4px}.screen .metrics td:last-child,.screen .metrics thead th:last-child{flex-grow:2.8!important}
#comparison tr>:is(:nth-child(2),:nth-child(6),:nth-child(8)){display:none}#comparison tr>:is(:nth-child(3),:nth-child(4)){flex-grow:1.8}}
`;

/** The tables and the heat map of traffic-matrix.ts. A table's shades are paler, because they are behind text. */
const MATRIX_STYLE = `${[1, 0.68, 0.44, 0.26, 0.12].map((opacity, shade) => `.shade${shade}{--shade:${opacity}}`).join('')}
.matrix{width:auto;font-size:13px}.matrix :is(th,td){padding:4px 8px;vertical-align:middle;white-space:nowrap}#pair-traffic .matrix th{min-width:0}
.matrix td{background:rgb(30 130 210/calc(var(--shade,0)*.5))}
.heat-map{max-width:680px}.heat-map text{fill:var(--ink);font-size:9.5px}.heat-map span{width:14px;height:10px;background:rgb(30 130 210/var(--shade))}
.heat-map path{fill:none;stroke:rgb(30 130 210/var(--shade));shape-rendering:crispEdges}.heat-map .borders{stroke:var(--soft);vector-effect:non-scaling-stroke}
`;

/** The list of events/section.ts. */
const EVENTS_STYLE = `.event-lanes{display:grid;grid-template-columns:fit-content(35%) minmax(0,1fr);gap:2px 8px;align-items:center;font-size:12px;line-height:1.2;color:var(--soft);user-select:none}
.event-lanes svg{width:100%;height:16px;background:var(--panel);cursor:crosshair;touch-action:pan-y}.event-lanes path{stroke:var(--soft);vector-effect:non-scaling-stroke}
.event-lanes .loud{stroke:${PALETTE.suspect};stroke-width:2}.event-lanes .violated{stroke:var(--bad);stroke-width:3}.event-lanes .range{fill:${PALETTE.new};opacity:.3}.event-lanes .axis{display:flex;justify-content:space-between}
#events .note{max-width:none;margin:6px 0}.event-filters:not([hidden]),.event-filters fieldset{display:flex;flex-wrap:wrap;align-items:center;gap:6px 16px;margin:0 0 6px;padding:0;border:0;font-size:13px}
.event-filters fieldset{flex-basis:100%;margin:0}.event-filters legend{float:left;padding:0}.event-filters [type=number]{width:6em}.event-filters select{max-width:60vw}
.event-list{position:relative;max-height:min(70vh,560px);overflow:auto;overflow-anchor:none;border:1px solid var(--line);border-radius:5px}.event-list button:not([hidden]){display:block;margin:6px auto}
.event-list table{margin:0;font:12px/1.45 ui-monospace,SFMono-Regular,Menlo,Consolas,monospace}.event-list :is(th,td){padding:1px 6px;border:0;white-space:nowrap}.event-list tr>:first-child{text-align:right}.event-list tbody th{font-weight:inherit}
.event-list thead th{position:sticky;top:0;background:var(--page)}.event-list td:last-child{width:100%;white-space:pre-wrap;overflow-wrap:anywhere}
.event-list tbody tr:not(.log){background:var(--panel)}.event-list .warning{color:var(--doubt);font-weight:400}.event-list .error{color:var(--bad)}.event-list .gap{color:var(--soft);font-style:italic}.event-list :is(.fault,.violation){font-weight:700}
#diagnostics pre{max-height:420px;overflow:auto}.event-list .new td:nth-child(3)::after{content:" new";font-weight:700}
@media(max-width:640px){.event-list tr{display:flex;flex-wrap:wrap;border-bottom:1px solid var(--line)}.event-list thead{position:absolute;clip-path:inset(50%)}}
`;

/** The report's only style sheet. The Content Security Policy allows it by hash. */
export const STYLE = `
${COLOURS}*{box-sizing:border-box}
html{-webkit-text-size-adjust:100%}
body{margin:0;background:var(--page);color:var(--ink);font:15px/1.5 system-ui,-apple-system,"Segoe UI",Roboto,sans-serif;overflow-wrap:anywhere}
main,.headline,nav,footer{max-width:1280px;margin:0 auto;padding:0 20px}
h1,h2,h3{line-height:1.2}
h2{margin:32px 0 10px;padding-bottom:6px;border-bottom:1px solid var(--line);font-size:19px}
h3{margin:26px 0 8px;font-size:16px}
p{margin:8px 0;max-width:80ch}
.headline{padding-top:18px}
.brand{color:var(--soft);font-size:13px;letter-spacing:.04em;margin:0;float:right}
.setting{color:var(--soft);margin:6px 0}main>section:first-child h2{margin-top:20px}
h1{margin:6px 0 4px;font-size:22px}
.word{display:inline-block;font-size:28px;line-height:1.25;font-weight:750;letter-spacing:.01em;padding:4px 16px;border-radius:6px;color:#fff;background:#59636e}
.valid .word{background:#00694c}.invalid .word{background:#b3261e}.unknown .word,.doubt .word{background:#8a5a00}
.why{font-size:20px;line-height:1.35;margin:8px 0 10px}
.stills{display:grid;grid-template-columns:repeat(4,minmax(0,1fr));gap:6px 16px;list-style:none;margin:0;padding:0;font-size:14px;line-height:1.3}
.stills li{padding:4px 6px 6px;border-radius:6px;background:var(--panel);text-align:center}.stills svg{display:block;width:100%;max-height:176px}.stills b{display:block}#cluster{margin:10px 0}#cluster figcaption{margin-top:6px;max-width:none}
${CIRCLE_STYLE}.cause{max-width:none;line-height:1.4}
.terms{margin:8px 0;font-size:14px;max-width:90ch}.terms dt{font-weight:600;margin-top:8px}.terms dd{margin:0;color:var(--soft)}
pre{margin:4px 0;padding:10px 12px;background:var(--panel);border:1px solid var(--line);border-radius:5px;font:12.5px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,monospace;white-space:pre-wrap}
pre code{display:block;font:inherit}
.warning{color:var(--bad);font-weight:600}
nav ul{list-style:none;display:flex;flex-wrap:wrap;gap:4px 18px;padding:10px 0 0;margin:0;font-size:14px}
a{color:inherit;text-underline-offset:3px}
.scroll,.chart{overflow-x:auto;position:relative}
.scroll:focus-visible,.chart:focus-visible{outline:2px solid var(--soft);outline-offset:2px}
table{border-collapse:collapse;width:100%;margin:8px 0;font-size:14px}
th,td{text-align:left;vertical-align:top;padding:6px 18px 6px 0;border-bottom:1px solid var(--line);overflow-wrap:normal}
thead th{font-size:12px;font-weight:600;color:var(--soft);border-bottom:2px solid var(--line)}
tbody th{font-weight:600}
.number{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}
.prose{overflow-wrap:anywhere;min-width:14em;max-width:70ch}
.pairs th{width:14em;min-width:8em;font-weight:400;color:var(--soft)}.pairs .prose{min-width:10em}
.narrow{width:auto}
.badge{display:inline-block;white-space:nowrap;font-size:12.5px;font-weight:650;padding:1px 8px;border-radius:4px;border:1px solid currentColor;margin-right:4px}
.badge.valid{color:var(--good)}.badge.invalid{color:var(--bad)}.badge.unknown,.badge.doubt{color:var(--doubt)}.badge.beyond,.badge.not-applicable{color:var(--soft)}
.when{white-space:nowrap}
.row-not-applicable th,.row-not-applicable td{color:var(--soft)}
.note,figcaption{color:var(--soft);font-size:13px}
figcaption{max-width:100ch}
details{margin:6px 0}summary{cursor:pointer}.fold{border-top:1px solid var(--line);margin:0;padding:8px 0}.fold>summary{font-size:17px;font-weight:650}.fold h2{display:none}
figure{margin:10px 0 18px}
.chart svg{display:block;width:100%;max-width:1140px;height:auto}.wide svg{min-width:620px}.narrow-screen{display:none}
.chart svg.true-size{width:auto;max-width:none}
.page-wide{display:none}@media(min-width:1000px){.page-wide{display:block}.page-wide+.chart{display:none}.page-wide svg.true-size{max-width:100%}}
.true-size text{paint-order:stroke;stroke:var(--chart);stroke-width:3px;stroke-linejoin:round}
.chart text{fill:var(--ink);font-family:inherit}.chart .break,.chart .time{fill:var(--soft)}.chart .violated{fill:var(--bad)}
.chart .role-axis-grid line{stroke:var(--grid)}
.legend{list-style:none;display:flex;flex-wrap:wrap;gap:2px 18px;margin:0 0 4px;padding:0;font-size:13px}
.legend li{display:flex;align-items:center;gap:6px}
.swatch{height:10px;width:auto;flex:none;margin-right:6px}.legend .swatch{margin:0}
.tiles.even{grid-template-columns:repeat(auto-fit,minmax(150px,1fr))}
.story{padding-left:20px;margin:8px 0}.story li{margin:3px 0;max-width:90ch}
footer{margin-top:40px;padding-bottom:30px;color:var(--soft);font-size:13px}
@media(prefers-color-scheme:dark){.chart{background:var(--chart);border-radius:4px}.chart path[stroke="#000000"],.chart line[stroke="#000000"]{stroke:#fff}.dot[fill="#000000"]{fill:#fff}.chart path[fill="#000000"],.swatch rect[fill="#000000"]{fill:#ccd2d8}.chart path[fill="#34495e"],.swatch rect[fill="#34495e"]{fill:#9fb4c9}.chart line[stroke="#d8d8d8"]{stroke:#40464d}.swatch line[stroke="#000000"]{stroke:#fff}}
@media(max-width:640px){.stills{grid-template-columns:repeat(2,minmax(0,1fr));gap:4px 8px;font-size:13px}.wide{display:none}.narrow-screen{display:block}.scroll table:not(.stack):not(.pairs) tbody th{position:sticky;left:0;background:var(--page);min-width:10.5em;max-width:44vw;overflow-wrap:anywhere}main,.headline,nav,footer{padding-left:14px;padding-right:14px}.why{font-size:17px}.headline p{margin:6px 0;line-height:1.4}.word{font-size:24px;padding:2px 12px}nav ul{gap:6px 14px}.brand{float:none}.stack thead{position:absolute;clip-path:inset(50%)}.stack tr{display:block;padding:8px 0;border-bottom:1px solid var(--line)}.stack th,.stack td{display:block;border:0;padding:2px 0;text-align:left}.stack .prose{min-width:0}.stack .number{display:inline-block;margin-right:14px;color:var(--soft);font-size:13px}.stack .number:nth-last-child(2)::before{content:"checked "}.stack .number:last-child::before{content:"violations "}}
${OVERVIEW_STYLE}${MATRIX_STYLE}${EVENTS_STYLE}@media print{:root{--ink:#000;--soft:#444;--page:#fff;--panel:#fff;--chart:#fff;--line:#bbb;--grid:#ddd}body{font-size:11px}nav{display:none}.chart{overflow:visible}.wide svg{min-width:0}figure,tr{break-inside:avoid}h2,h3{break-after:avoid}.scroll{overflow:visible}.word{border:2px solid #000;print-color-adjust:exact;-webkit-print-color-adjust:exact}}
`;
