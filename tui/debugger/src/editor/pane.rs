//! Draws the line that is being edited, and under it the completions or the error.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use unicode_width::UnicodeWidthStr as _;

use super::experiments::Refusal;
use super::{COMMAND, Editor, OFFERS};
use crate::render::frame::{self, Caption};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};

impl Editor {
    /// Draws over the top of `area`, whose last line it leaves to the keys.
    pub(crate) fn draw(&self, theme: &Theme, area: Rect, buffer: &mut Buffer) {
        let width = usize::from(area.width);
        let mut pen = Pen::new(buffer, Rect { height: 1, ..area }, theme);
        pen.clear();
        pen.line(0, 0, &self.line(theme, width));

        let room = usize::from(area.height.saturating_sub(4));
        let inside = width.saturating_sub(2);
        let (caption, lines) = match &self.refusal {
            Some(refusal) => refusal_box(refusal, inside),
            None => self.completion_box(theme, inside, room),
        };
        if lines.is_empty() {
            return;
        }
        let place = Rect { y: area.y + 1, height: lines.len().min(room) as u16 + 2, ..area };
        Pen::new(buffer, place, theme).clear();
        let inner = frame::draw(&caption, theme, place, buffer);
        draw_lines(&mut Pen::new(buffer, inner, theme), &lines, 0);
    }

    /// The text with its caret. A long one loses its beginning, so that the caret stays visible.
    fn line(&self, theme: &Theme, width: usize) -> Line {
        let (before, after) = self.text.split_at(self.caret);
        let mut line = theme.line(Tone::Faint, format!(" {COMMAND}"));
        let room = width.saturating_sub(line.width() + 3);
        let mut shown = before.chars();
        while shown.as_str().width() > room {
            shown.next();
        }
        if shown.as_str() != before {
            line.add(Tone::Faint, theme.signs.ellipsis);
        }
        line.and(Line::of(Tone::Title, shown.as_str()))
            .then(Tone::Key, theme.signs.caret)
            .and(Line::of(Tone::Title, after))
    }

    fn completion_box(&self, theme: &Theme, width: usize, room: usize) -> (Caption, Vec<Line>) {
        let offers = &self.completions.offers;
        let help = self.completions.help.iter();
        let mut lines: Vec<Line> =
            help.flat_map(|help| Line::of(Tone::Plain, help).wrap(width, 0)).collect();
        lines.truncate(room / 2);
        let height = OFFERS.min(room - lines.len());
        let offset =
            self.chosen.saturating_sub(height / 2).min(offers.len().saturating_sub(height));
        let visible = || offers.iter().enumerate().skip(offset).take(height);
        let widest = visible().map(|(_, (text, _))| text.width()).max().unwrap_or(0);
        for (place, (text, meaning)) in visible() {
            let (sign, tone) = if place == self.chosen {
                (theme.signs.cursor, Tone::Selected)
            } else {
                (" ", Tone::Title)
            };
            let line = theme.line(Tone::Focus, format!("{sign} "));
            let line = line.and(Line::of(tone, text.trim_end())).pad_to(widest + 4);
            lines.push(line.and(Line::of(Tone::Plain, meaning)));
        }
        let title = theme.line(Tone::Focus, if offers.is_empty() { "" } else { "Tab takes it " });
        let position = frame::position(offset, height, offers.len());
        (Caption { title, position, is_focused: true }, lines)
    }
}

fn refusal_box(refusal: &Refusal, width: usize) -> (Caption, Vec<Line>) {
    let mut problem = refusal.problem.lines();
    let first = Line::of(Tone::Bad, problem.next().unwrap_or_default());
    let correction = refusal.correction.as_ref().map(|line| {
        let key = Line::of(Tone::Key, "Tab").then(Tone::Plain, " corrects it to: ");
        key.and(Line::of(Tone::Title, line))
    });
    let rest = problem.map(|line| Line::of(Tone::Plain, line));
    let lines = [first].into_iter().chain(correction).chain(rest);
    let title = Line::of(Tone::Focus, "This does not run ");
    let caption = Caption { title, is_focused: true, ..Caption::default() };
    (caption, lines.flat_map(|line| line.wrap(width, 2)).collect())
}
