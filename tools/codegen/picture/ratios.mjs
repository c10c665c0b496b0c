/**
 * Draws what the program does beside plain etcd, as ratios, from what `npm run bench` has measured:
 *
 *     npm ci --prefix tools/codegen/picture && node tools/codegen/picture/ratios.mjs docs/performance.json docs/performance.svg
 */
import * as echarts from "echarts";
import * as fs from "fs";

const [, , from, to] = process.argv;
const compared = JSON.parse(fs.readFileSync(from, "utf8")).filter(({ ours, plain }) => ours && plain);

const average = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;
/** Round by round, as the two took turns. */
const ratios = ({ ours, plain }) => ours.map((value, round) => value / (plain[round] ?? average(plain)));

const height = 60 + 34 * compared.length;
const chart = echarts.init(null, null, { renderer: "svg", ssr: true, width: 900, height });
chart.setOption({
    animation: false,
    backgroundColor: "#ffffff",
    title: {
        text: "This program beside plain etcd (1 = the same), each round a point",
        left: 12,
        top: 8,
        textStyle: { fontSize: 13 },
    },
    grid: { left: 330, right: 30, top: 40, bottom: 30 },
    xAxis: { type: "value", min: 0, axisLabel: { fontSize: 10 } },
    yAxis: {
        type: "category",
        inverse: true,
        data: compared.map(({ what, unit }) => `${what} (${unit})`),
        axisLabel: { fontSize: 11 },
    },
    series: [
        {
            type: "scatter",
            symbolSize: 8,
            data: compared.flatMap((figure, index) => ratios(figure).map((ratio) => [Number(ratio.toFixed(3)), index])),
            markLine: { symbol: "none", label: { show: false }, data: [{ xAxis: 1 }] },
        },
    ],
});
fs.writeFileSync(to, chart.renderToSVGString());
// Its clock would go on.
chart.dispose();
