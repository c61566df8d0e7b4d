//! The terminal's background, and the theme for it.

use std::fs;
use std::path::{Path, PathBuf};

use orrery_run::files::write_file;
use terminal_colorsaurus::{QueryOptions, background_color};

use super::environment::{state_folder, variable};
use crate::render::theme::ThemeName;

/// Each background has its own remembered theme, so a choice on a dark laptop does not spoil a white projector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Background {
    Dark,
    Light,
}

impl Background {
    /// Asks the terminal. If that does not know, `COLORFGBG` decides.
    pub(super) fn detect() -> Self {
        match background_color(QueryOptions::default()) {
            Ok(colour) if colour.perceived_lightness() > 0.5 => Self::Light,
            Ok(_) => Self::Dark,
            Err(_) => Self::of_variable(&variable("COLORFGBG").unwrap_or_default()),
        }
    }

    /// The last field is the background, as one of the 16 colours of ANSI.
    fn of_variable(colours: &str) -> Self {
        match colours.rsplit(';').next().map(str::parse::<u8>) {
            Some(Ok(7 | 9..=15)) => Self::Light,
            _ => Self::Dark,
        }
    }

    const fn default_theme(self) -> ThemeName {
        match self {
            Self::Dark => ThemeName::Dark,
            Self::Light => ThemeName::Light,
        }
    }

    fn file(self, folder: &Path) -> PathBuf {
        folder.join(format!("theme-on-{}", self.default_theme()))
    }

    /// The theme that the user has last chosen on this background, or else the default.
    pub(super) fn theme(self) -> ThemeName {
        let text = state_folder().and_then(|folder| fs::read_to_string(self.file(&folder)).ok());
        text.and_then(|text| text.trim().parse().ok()).unwrap_or(self.default_theme())
    }

    pub(super) fn remember(self, theme: ThemeName) {
        let Some(folder) = state_folder() else { return };
        // An error only loses convenience.
        let _ = fs::create_dir_all(&folder)
            .and_then(|()| write_file(&self.file(&folder), theme.name()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variable_ends_with_the_background() {
        for light in ["0;15", "0;default;15", "0;7"] {
            assert_eq!(Background::of_variable(light), Background::Light, "{light}");
        }
        for dark in ["15;0", "7;8", "default;default", ""] {
            assert_eq!(Background::of_variable(dark), Background::Dark, "{dark}");
        }
    }
}
