//! How a test names nodes.

use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, WorldRef};

/// One or more nodes of a [`TestRun`](super::TestRun).
///
/// | value | nodes |
/// |---|---|
/// | `2`, `NodeId(2)`, `"n2"` | the second node |
/// | `"broker"`, `"broker2"` | all nodes of a [group](crate::property::PropertyTest::group), or one of them |
/// | `"leader"` | the node that has this [role](orrery_sim::Node::role) now; of several, the one with the highest epoch |
/// | `[1, 3]`, a slice or a `Vec` | those of all elements |
pub trait NodeSelector {
    /// The nodes, or why there are none.
    #[doc(hidden)]
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String>;
}

impl NodeSelector for NodeId {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        let count = world.node_count();
        if !(1..=count).contains(&self.0) {
            return Err(format!("there is no {self}: the run has the nodes n1 to n{count}"));
        }
        Ok(vec![*self])
    }
}

impl NodeSelector for u32 {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        NodeId(*self).select(world)
    }
}

impl NodeSelector for str {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        let groups = world.groups();
        if let Some(group) = groups.all().iter().find(|group| group.name == self) {
            return Ok(group.nodes().collect());
        }
        let named = groups.node_named(self).or_else(|| self.parse().ok());
        if let Some(id) = named.or_else(|| world.whole().with_role(self)) {
            return id.select(world);
        }
        let names: Vec<String> =
            NodeId::all(world.node_count()).map(|id| groups.name_of(id)).collect();
        Err(format!(
            "`{self}` is no node or group, and no node that is up has this role: the nodes are {}",
            names.join(", ")
        ))
    }
}

impl NodeSelector for String {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        self.as_str().select(world)
    }
}

impl<T: NodeSelector> NodeSelector for [T] {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        let mut nodes = vec![];
        for element in self {
            nodes.extend(element.select(world)?);
        }
        Ok(nodes)
    }
}

impl<T: NodeSelector, const LENGTH: usize> NodeSelector for [T; LENGTH] {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        self.as_slice().select(world)
    }
}

impl<T: NodeSelector> NodeSelector for Vec<T> {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        self.as_slice().select(world)
    }
}

impl<T: NodeSelector + ?Sized> NodeSelector for &T {
    fn select(&self, world: WorldRef<'_, AnyNode>) -> Result<Vec<NodeId>, String> {
        (**self).select(world)
    }
}
