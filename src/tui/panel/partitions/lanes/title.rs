//! The title of pane 3's lanes: the legend, the hottest partition, the skew and the scale.

use ratatui::text::{Line, Span};

use super::Reader;
use crate::insight::observation::names;
use crate::text::number;
use crate::tui::panel::partitions::segments::key_text;
use crate::tui::style::text;

const KEY_CELLS_MAX: u16 = 20;

impl Reader<'_> {
    /// The texts for the title, the longest first. `max/mean` needs traffic.
    pub(super) fn values(&self) -> Vec<Line<'static>> {
        let theme = self.scene.theme();
        let busy = self.topics.values().filter(|it| it.total > 0.0);
        let ratios = busy
            .filter(|it| it.load.is_some())
            .map(|it| it.longest / it.mean());
        let skew = ratios
            .reduce(f64::max)
            .map(|it| Line::from(vec![theme.dim("max/mean "), theme.plain(number::ratio(it))]));
        let scale = if self.shows_totals {
            "records so far".to_owned()
        } else {
            format!("0 to {} records/s", number::short(self.top))
        };
        let scale = Line::from(theme.dim(scale));

        let join = |parts: &[Option<&Line<'static>>]| {
            let parts = parts.iter().flatten().map(|it| it.spans.clone());
            Line::from(parts.collect::<Vec<_>>().join(&Span::raw("   ")))
        };
        let mut values = Vec::new();
        let hottest = self.hottest();
        let legends = self.segments.brief_legends();
        let hot = hottest.last();
        for [skew, scale] in [
            [skew.as_ref(), Some(&scale)],
            [
                skew.as_ref().filter(|_| hot.is_none()),
                hot.and(Some(&scale)),
            ],
        ] {
            values.extend(legends.iter().map(|it| join(&[Some(it), hot, skew, scale])));
        }
        for hot in &hottest {
            values.push(join(&[Some(hot), skew.as_ref(), Some(&scale)]));
            values.push(join(&[Some(hot), skew.as_ref()]));
            values.push(hot.clone());
        }
        values.push(join(&[skew.as_ref(), Some(&scale)]));
        values.push(scale);
        values
    }

    /// The hottest partition so far with its peak, in full and without its key.
    fn hottest(&self) -> Vec<Line<'static>> {
        let scene = self.scene;
        let theme = scene.theme();
        let all = scene
            .history()
            .into_iter()
            .flat_map(|it| &it.partitions.hot);
        let all = all.filter(|it| scene.topic().is_none_or(|own| own == it.0.name().topic));
        let Some((&partition, (peak, _))) =
            all.max_by(|a, b| a.1.0.factor.total_cmp(&b.1.0.factor))
        else {
            return Vec::new();
        };
        let name = names::partition(scene.config(), partition);
        let factor = format!("peak {:.1}{}", peak.factor, theme.glyphs.times);
        let key = peak.key.as_ref().filter(|_| !scene.is_secret()).map(|it| {
            let key = key_text(it);
            let key = text::fit(&key, KEY_CELLS_MAX, theme.glyphs.ellipsis);
            format!("hot key {key} in {name}, {factor}")
        });
        let texts = key.into_iter().chain([format!("hot {name}, {factor}")]);
        texts
            .map(|it| {
                Line::from(Span::styled(
                    text::visible(&it).into_owned(),
                    theme.styles.chart.hot,
                ))
            })
            .collect()
    }
}
