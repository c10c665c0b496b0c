/**
 * Draws the dashboard's panels from data that a real Prometheus scraped:
 *
 *     MONITORING_CURVES=/tmp/curves.json npm test -- drills --grep monitoring
 *     npm ci --prefix tools/codegen/picture && node tools/codegen/picture/draw.mjs /tmp/curves.json docs/monitoring.svg
 */
import * as echarts from "echarts";
import * as fs from "fs";

const [, , from, to] = process.argv;
const panels = JSON.parse(fs.readFileSync(from, "utf8"));

const COLUMNS = 3;
const WIDTH = 400;
const HEIGHT = 190;
/** The space for a panel's title and axes. */
const MARGIN = { left: 62, top: 34, right: 14, bottom: 26 };
/** The most points that are distinguishable at this width. */
const POINTS = 80;

const scaled = (units, base) => (value) => {
    const power = value > 0 ? Math.min(units.length - 1, Math.max(0, Math.floor(Math.log(value) / Math.log(base)))) : 0;
    return `${Number((value / base ** power).toPrecision(3))}${units[power]}`;
};
const FORMATS = {
    bytes: scaled([" B", " KiB", " MiB", " GiB"], 1024),
    s: (value) => (value === 0 ? "0" : value < 1 ? `${Number((value * 1000).toPrecision(3))} ms` : `${value} s`),
    reqps: (value) => `${Number(value.toPrecision(3))}/s`,
};
const plain = scaled(["", " k", " M"], 1000);

const named = (legend, metric) => legend.replace(/\{\{(\w+)\}\}/g, (_, label) => metric[label] ?? "");
const thinned = (values) => values.filter((_, index) => index % Math.ceil(values.length / POINTS) === 0);

const places = panels.map((_, index) => ({
    left: (index % COLUMNS) * WIDTH,
    top: Math.floor(index / COLUMNS) * HEIGHT,
}));
const curves = panels.flatMap(({ queries }, panel) =>
    queries.flatMap(({ legend, curves: found }) =>
        found.map(({ metric, values }) => ({ panel, name: named(legend, metric), values: thinned(values) })),
    ),
);

const width = COLUMNS * WIDTH;
const height = Math.ceil(panels.length / COLUMNS) * HEIGHT + 10;
const chart = echarts.init(null, null, { renderer: "svg", ssr: true, width, height });
chart.setOption({
    animation: false,
    backgroundColor: "#ffffff",
    title: panels.map(({ title }, panel) => ({
        text: title,
        left: places[panel].left + 12,
        top: places[panel].top + 8,
        textStyle: { fontSize: 12 },
    })),
    grid: places.map(({ left, top }) => ({
        left: left + MARGIN.left,
        top: top + MARGIN.top,
        width: WIDTH - MARGIN.left - MARGIN.right,
        height: HEIGHT - MARGIN.top - MARGIN.bottom,
    })),
    xAxis: panels.map((_, gridIndex) => ({
        gridIndex,
        type: "time",
        splitNumber: 3,
        axisLabel: { fontSize: 10, formatter: "{HH}:{mm}", hideOverlap: true },
    })),
    yAxis: panels.map(({ unit }, gridIndex) => ({
        gridIndex,
        type: "value",
        min: 0,
        splitNumber: 3,
        axisLabel: { fontSize: 10, formatter: FORMATS[unit] ?? plain },
    })),
    series: curves.map(({ panel, name, values }) => ({
        name,
        type: "line",
        xAxisIndex: panel,
        yAxisIndex: panel,
        showSymbol: false,
        lineStyle: { width: 1.5 },
        // Gaps in the data have no value.
        data: values.map(([time, value]) => [Math.round(time * 1000), value && Number(value.toPrecision(4))]),
    })),
});
fs.writeFileSync(to, chart.renderToSVGString());
// The chart's timer would keep the process alive.
chart.dispose();
