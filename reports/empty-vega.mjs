// A stub that replaces `dist/vega.js` in tests of the built program. It has only what chart.ts calls.
const nothing = () => undefined;
class View {
  initialize() {}
  width() {
    return this;
  }
  padding() {
    return this;
  }
  signal() {
    return this;
  }
  run() {
    return this;
  }
  scenegraph() {
    return {};
  }
  finalize() {}
}
class SVGStringRenderer {
  initialize() {}
  render() {}
  svg() {
    return '<svg></svg>';
  }
}
export const vega = { View, SVGStringRenderer, parse: nothing };
export const expressionInterpreter = nothing;
export const compile = () => ({ spec: {} });
