//! A disk that is prepared before a run.

use crate::Recovered;
use crate::mounts::Mount;
use crate::tree::Tree;
use crate::wire::Record;

impl Recovered {
    /// The disk of a machine that has made these changes, has synced them all, and was switched off.
    pub fn after_shutdown<'a>(records: impl Iterator<Item = &'a Record>) -> Self {
        let mut written = Tree::default();
        let on_disk = records.filter(|record| Mount::of_record(record).is_durable());
        let moves: Vec<_> = on_disk.filter_map(|record| written.apply(record)).collect();
        // Databases fill their logs with zeros ahead of time. As holes, these cost the runs nothing.
        for content in written.contents.values_mut() {
            content.blocks.retain(|_, block| block.0 != vec![0; block.0.len()]);
        }
        let image = written.image(moves.into_iter());
        let mut tree = Tree::default();
        for record in &image {
            tree.apply(record);
        }
        Self { tree, image: Some(image), ..Self::default() }
    }
}
