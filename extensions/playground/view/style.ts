/** The style sheet of `hearsay play`. It shares the report's colours, for a consistent look. */
import { PALETTE } from '../../../reports/palette.ts';
import { COLOURS } from '../../../reports/style.ts';

export const PLAY_STYLE = `
${COLOURS.trim()}
:root{--alive:${PALETTE.alive};--suspect:${PALETTE.suspect};--dead:${PALETTE.dead};--heard:${PALETTE.ok};--accent:#0072b2}
@media(prefers-color-scheme:dark){:root{--accent:#6cc0f5}}
*{box-sizing:border-box}[hidden]{display:none!important}
html{-webkit-text-size-adjust:100%}
body{margin:0 auto;max-width:1400px;padding:0 20px 28px;background:var(--page);color:var(--ink);font:15px/1.45 system-ui,-apple-system,"Segoe UI",Roboto,sans-serif}
h1,h2,p,ul,ol,dl,dd{margin:0;padding:0;list-style:none}
h1{font-size:17px}h1 span{color:var(--soft);font-weight:400}
h2{font-size:14px;margin-bottom:6px}
header{display:flex;flex-wrap:wrap;gap:8px 22px;align-items:center;padding:12px 0;border-bottom:1px solid var(--line)}
button,select,input{font:inherit;color:inherit}
button,select,input[type=text]{min-height:34px;padding:3px 11px;border:1px solid var(--line);border-radius:6px;background:var(--panel);cursor:pointer}
button:hover:enabled{border-color:var(--soft)}
button:disabled{opacity:.45;cursor:default}
button[aria-pressed=true]{background:var(--ink);color:var(--page);border-color:var(--ink)}
:focus-visible{outline:3px solid var(--accent);outline-offset:2px}
.row{display:flex;flex-wrap:wrap;gap:6px;align-items:center}
#settings{width:100%}
.settings{display:grid;grid-template-columns:repeat(auto-fill,minmax(160px,1fr));gap:6px 22px;align-items:center;font-size:13px;color:var(--soft)}
#knobs{display:contents}#knobs span{display:block;white-space:nowrap}#knobs b{color:var(--ink)}
#knobs input{display:block;width:100%;margin:0;accent-color:var(--accent);cursor:pointer}
#seed{min-height:30px;width:7em;margin-left:4px;padding:2px 6px;color:var(--ink);cursor:text}
@media(min-width:641px){#settings[open] summary{display:none}}
main{display:grid;grid-template-columns:minmax(0,1fr) 372px;gap:0 28px}
#caption{font-size:21px;line-height:1.3;font-weight:600;min-height:3.7em;margin:14px 0 4px;max-width:46em}
#caption small{display:block;font-size:15px;font-weight:400;color:var(--soft)}
#stage{position:relative}
#cluster{display:block;width:100%;height:clamp(380px,calc(100vh - 420px),720px);cursor:crosshair;border-radius:8px}
#panes{display:grid;grid-auto-flow:column;grid-auto-columns:minmax(0,1fr);gap:0 20px}
#other,#own-title{display:none}
[data-two=true] :is(#other,#own-title){display:block}#other{border-left:1px solid var(--line);padding-left:20px}
#panes p{height:4.4em}#panes b{display:block;font-size:17px}
[data-two=true] #panes canvas{display:block;width:100%;height:clamp(300px,calc(100vh - 540px),520px)}
[data-two=true] .legend,[data-two=true] .legend ul{position:static;max-width:none;display:flex;flex-wrap:wrap;gap:2px 14px}
#stage[data-cutting=true] #cluster{touch-action:none;background:var(--panel)}
.legend{position:absolute;bottom:4px;font-size:13px;color:var(--soft);pointer-events:none;max-width:200px}
.legend,.legend ul{display:grid;gap:3px}
#opinions{left:0}#kinds{right:0;text-align:right}
.legend li{display:flex;gap:7px;align-items:center}#kinds li{justify-content:flex-end}
.mark{flex:none;display:inline-block;width:12px;border-radius:1px;background:var(--alive);height:3px}
.mark.suspect{background:var(--suspect);height:8px}.mark.dead{background:var(--dead);height:14px}
.mark.heard{background:var(--heard);height:12px;border-radius:6px}.mark.thick{height:5px;width:18px;border-radius:0}.mark.none{background:none;border:1.5px solid var(--soft);height:12px;border-radius:6px}
.mark.disc{height:12px;border-radius:6px}.mark.square{height:12px;background:var(--dead)}.mark.triangle{height:12px;background:var(--suspect);clip-path:polygon(50% 0,100% 100%,0 100%)}
.mark.clock{height:12px;border-radius:6px;border:1.5px solid var(--cut);background:linear-gradient(var(--cut),var(--cut)) 50% 0/1.5px 55% no-repeat}
#kinds i{font-style:normal;font-size:11px;width:12px;text-align:center}
#busy{position:absolute;inset:0 0 auto;text-align:center;color:var(--soft);font-size:14px;visibility:hidden}
#busy[data-state=failed]{visibility:visible;color:var(--bad)}
#busy[data-state=runs]{animation:appear 0s .25s forwards}@keyframes appear{to{visibility:visible}}
.transport{margin:8px 0 4px}
#play{min-width:92px;font-weight:600}
#clock{font-variant-numeric:tabular-nums;font-weight:600;min-width:4.4em;text-align:right;margin-left:auto}
#track{position:relative;height:92px}
#track canvas{position:absolute;inset:0;width:100%;height:100%}
#at{position:absolute;inset:0;width:100%;height:100%;margin:0;opacity:0;cursor:ew-resize;touch-action:pan-y}
#track:focus-within{outline:3px solid var(--accent);outline-offset:2px;border-radius:4px}
#moments{position:relative;display:flex;flex-wrap:wrap;gap:2px 6px;margin-top:6px;font-size:13px}
#moments button{min-height:28px;padding:1px 8px;border-color:transparent;background:none;color:var(--soft);text-align:left}
#moments button[aria-current=true]{background:var(--panel);color:var(--ink);border-color:var(--line)}
#moments b{font-variant-numeric:tabular-nums;font-weight:600;margin-right:3px}
aside{padding-top:16px;display:grid;gap:18px;align-content:start}
aside section{min-width:0}
#who{min-height:128px}
#who p{margin:0 0 8px;max-width:44ch}
#who ol{counter-reset:step}
#who ol li{counter-increment:step;display:grid;grid-template-columns:22px 1fr;margin:5px 0}
#who ol li::before{content:counter(step);width:18px;height:18px;border-radius:9px;background:var(--accent);color:var(--page);font-size:12px;font-weight:700;line-height:18px;text-align:center;margin-top:2px}
#who ol button{all:unset;cursor:pointer}#who ol button:hover{text-decoration:underline}#who ol button:focus-visible{outline:3px solid var(--accent)}
#who b{font-variant-numeric:tabular-nums}
#who .row+h2,#who .row+p{margin-top:12px}
.truth{color:var(--soft)}
#matrix canvas{display:block;width:100%;max-width:300px;cursor:pointer}
#matrix p,.note{font-size:13px;color:var(--soft)}
dl{display:grid;grid-template-columns:1fr auto;gap:2px 12px;font-size:14px}
dt{color:var(--soft)}dd{font-weight:600;text-align:right;font-variant-numeric:tabular-nums}
.badge{display:inline-block;font-size:13px;font-weight:700;padding:1px 9px;border-radius:4px;color:#fff;background:#8a5a00;text-transform:uppercase}
.badge.valid{background:#00694c}.badge.invalid{background:#a33c00}
#verdict p{margin-top:4px}
#verdict li{font-size:13px;color:var(--soft);margin-top:3px}#verdict li b{color:var(--ink)}
#deeds li{display:flex;flex-wrap:wrap;gap:4px 6px;align-items:center;margin:4px 0;font-size:14px}#deeds li span{flex:1 1 130px}#deeds small{display:block}
#deeds button{min-height:28px;padding:1px 8px;font-size:13px}
summary{cursor:pointer;font-size:13px;color:var(--soft)}
kbd{font:12px ui-monospace,SFMono-Regular,Menlo,Consolas,monospace;border:1px solid var(--line);border-radius:3px;padding:0 4px;color:var(--ink)}
@media(max-width:900px){main{grid-template-columns:minmax(0,1fr)}}
@media(max-width:640px){
body{padding:0 14px 28px}
header{gap:8px}
#scenes{width:100%}#scenes button{flex:1 0 auto;padding:3px 8px;font-size:14px}
#settings summary{padding:4px 0}#knobs input{height:32px}
#panes{grid-auto-flow:row}#other{border:0;border-top:1px solid var(--line);padding:6px 0 0}
#panes p{font-size:14px;line-height:1.3;height:4em}#panes b{font-size:15px}[data-two=true] #panes canvas{height:250px}
#caption{font-size:18px;margin-top:10px;min-height:5.2em}#caption small{font-size:14px}
#cluster{height:calc(100vw - 28px);min-height:0}
#view{width:100%}.word{display:none}.transport{flex-wrap:nowrap}.transport button{padding:3px 10px}#play{min-width:66px}#clock{min-width:3.6em}
/* A member's card must be in sight of the picture. */
#who[data-open=true]{position:fixed;inset:auto 0 0;z-index:2;max-height:44vh;overflow:auto;padding:12px 14px;background:var(--page);border-top:2px solid var(--ink)}
.legend,.legend ul{position:static;max-width:none;display:flex;flex-wrap:wrap;gap:2px 14px}.legend{margin-top:4px}
#speed{width:76px;padding:3px 2px}
#moments{flex-wrap:nowrap;overflow-x:auto}#moments button{white-space:nowrap}
button,select{min-height:40px}#moments button,#deeds button{min-height:36px}
}
`;
